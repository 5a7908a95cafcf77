ARG BASE
FROM ${BASE}
COPY . /opt/rabbitmq
# As in the official image, the server reads its configuration from /etc/rabbitmq and runs as a non-root user.
ENV HOME=/var/lib/rabbitmq \
    PATH=/opt/rabbitmq/lib/rabbitmq/sbin:/opt/rabbitmq/lib/erlang/bin:/usr/bin:/bin \
    ERL_ROOTDIR=/opt/rabbitmq/lib/erlang \
    LANG=C.UTF-8 \
    RABBITMQ_CONFIG_FILE=/etc/rabbitmq/rabbitmq.conf \
    RABBITMQ_ADVANCED_CONFIG_FILE=/etc/rabbitmq/advanced.config \
    RABBITMQ_ENABLED_PLUGINS_FILE=/var/lib/rabbitmq/enabled_plugins \
    RABBITMQ_MNESIA_BASE=/var/lib/rabbitmq/mnesia \
    RABBITMQ_LOG_BASE=/var/lib/rabbitmq/log
RUN mkdir -p /etc/rabbitmq /var/lib/rabbitmq && chown 999:999 /var/lib/rabbitmq
USER 999:999
EXPOSE 5672
CMD ["rabbitmq-server"]
