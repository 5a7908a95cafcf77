/** Source for the settings: BrokerConfig.java and MessageStoreConfig.java in github.com/apache/rocketmq, 5.3.3 */

import { jarServer } from '../core/jar-server.ts';
import type { ServerDefinition } from '../core/server.ts';
import { rocketMqAdmin } from './admin.ts';
import jars from './jars.json' with { type: 'json' };
import { dispatchEvery, groups, topics } from './topics.ts';

const errorsOnly = [
  "<configuration><appender name='out' class='org.apache.rocketmq.logging.ch.qos.logback.core.ConsoleAppender'>",
  '<encoder><pattern>%m%n</pattern></encoder></appender>',
  "<root level='ERROR'><appender-ref ref='out'/></root></configuration>",
].join('');

/**
 * The broker's main class. It is based on RocketMQ's `BrokerStartup`, with changes that cannot be made through
 * settings. The code must compile on Java 8, which the official image uses.
 */
const main = `
import java.lang.reflect.Method;
import java.nio.file.*;
import java.util.concurrent.ExecutorService;
import org.apache.commons.lang3.reflect.FieldUtils;
import org.apache.rocketmq.broker.BrokerController;
import org.apache.rocketmq.broker.latency.BrokerFastFailure;
import org.apache.rocketmq.common.*;
import org.apache.rocketmq.remoting.netty.*;
import org.apache.rocketmq.store.config.MessageStoreConfig;
import org.apache.rocketmq.store.ha.DefaultHAService;

public class Main {
    static <T> T configured(T settings) {
        MixAll.properties2Object(System.getProperties(), settings);
        return settings;
    }

    public static void main(String[] args) throws Exception {
        Thread.currentThread().setUncaughtExceptionHandler((thread, error) -> {
            error.printStackTrace();
            System.exit(1);
        });
        // The default logging configuration creates many files and prints setup messages for each.
        Files.write(Paths.get(System.getProperty("rmq.logback.configurationFile")), "${errorsOnly}".getBytes());
        NettyServerConfig network = configured(new NettyServerConfig());
        BrokerController broker = new BrokerController(
            configured(new BrokerConfig()), network, new NettyClientConfig(), configured(new MessageStoreConfig()));
        if (!broker.initialize()) throw new IllegalStateException("The broker could not load its message store.");
        // Set the port after initialization, so that the second listener gets any free port.
        // Otherwise it would use this port minus two, which may be taken.
        network.setListenPort(Integer.getInteger("port"));
        // There are no replicas, and the replication port would listen on all interfaces despite bindAddress.
        Object store = broker.getMessageStore();
        FieldUtils.writeField(store, "haService", new DefaultHAService() {
            @Override public void start() {}
        }, true);
        broker.start();
        // This service spins until its first flush. Source: https://github.com/apache/rocketmq/pull/10517
        ((ServiceThread) FieldUtils.readField(broker, "transactionMetricsFlushService", true)).makeStop();
        // Housekeeping makes the broker reject all messages if the disk is 90% full, which is common on laptops.
        ((ExecutorService) FieldUtils.readField(store, "scheduledExecutorService", true)).shutdown();
        // These services wake up a hundred times a second, and no lab needs them.
        ((BrokerFastFailure) FieldUtils.readField(broker, "brokerFastFailure", true)).shutdown();
        broker.getPopMessageProcessor().getPopBufferMergeService().makeStop();
        broker.getPopMessageProcessor().getPopLongPollingService().makeStop();
        broker.getSubscriptionGroupManager().findSubscriptionGroupConfig("${groups.reset}");
        broker.getTopicConfigManager().updateTopicConfig(new TopicConfig("${topics.delivered}", 1, 1, 6));
        broker.getTopicConfigManager().createTopicOfTranCheckMaxTime(1, 6);
        // Dispatch messages to their queues from here, because the dispatcher polls a thousand times a second.
        ServiceThread dispatcher = (ServiceThread) FieldUtils.readField(store, "reputMessageService", true);
        dispatcher.shutdown();
        Method dispatch = dispatcher.getClass().getMethod("doReput");
        dispatch.setAccessible(true);
        for (;; Thread.sleep(${dispatchEvery})) dispatch.invoke(dispatcher);
    }
}`;

export const server: ServerDefinition = jarServer({
  admin: rocketMqAdmin,
  version: '5.3.3',
  jars,
  megabytes: 51,
  port: 10911,
  inImage: '$ROCKETMQ_HOME/lib',
  main,
  flags: ['java.nio', 'sun.nio.ch', 'jdk.internal.ref', 'java.lang'].map(
    (name) => `--add-opens=java.base/${name}=ALL-UNNAMED`,
  ),
  properties: ({ host, port, folder }) => ({
    ...{ 'user.home': folder, bindAddress: host, brokerIP1: '127.0.0.1', port },
    'rmq.logback.configurationFile': `${folder}/logback.xml`,
    // Shorten the transaction intervals, which are too long for a lab. By default, the broker runs status checks every
    // 30 seconds and skips transactions that are less than 6 seconds old. It also records commits and rollbacks only
    // every 3 seconds.
    ...{ transactionTimeOut: 500, transactionCheckInterval: 250, transactionOpBatchInterval: 20 },
    // These settings reduce the number of threads that handle each request from five to two.
    ...{ serverSelectorThreads: 1, serverNettyWorkerGroupEnable: false },
    // The broker polls each delay level ten times a second, and no lab uses delayed messages.
    messageDelayLevel: '1s',
    // Keep files small, and disable features that no lab uses.
    ...{ mappedFileSizeCommitLog: 2 ** 24, mappedFileSizeConsumeQueue: 600_000 },
    ...{ messageIndexEnable: false, timerWheelEnable: false, enableCompaction: false, 'tls.server.mode': 'disabled' },
    // Disable the broker's fast-failure feature, which rejects any request that has been queued for 200 ms. Such delays
    // can occur on a busy machine.
    brokerFastFailureEnable: false,
    autoCreateTopicEnable: false,
  }),
});
