ARG BASE
FROM ${BASE}
COPY . /opt/mysql
VOLUME /var/lib/mysql
EXPOSE 3306
ENTRYPOINT ["/opt/mysql/docker-entrypoint.sh"]
CMD ["mysqld"]
