ARG BASE
FROM ${BASE}
VOLUME /consul/data
COPY consul docker-entrypoint.sh /usr/local/bin/
EXPOSE 8300 8301 8301/udp 8500
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["agent", "-dev", "-client", "0.0.0.0"]
