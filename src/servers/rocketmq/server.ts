/** Source of the settings: BrokerConfig.java and MessageStoreConfig.java of github.com/apache/rocketmq, 5.3.3 */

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

/** As RocketMQ's own `BrokerStartup`, but for what no setting can say. In Java 8, which its official image has. */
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
        // Its own log is many files, and it prints how it has set up each.
        Files.write(Paths.get(System.getProperty("rmq.logback.configurationFile")), "${errorsOnly}".getBytes());
        NettyServerConfig network = configured(new NettyServerConfig());
        BrokerController broker = new BrokerController(
            configured(new BrokerConfig()), network, new NettyClientConfig(), configured(new MessageStoreConfig()));
        if (!broker.initialize()) throw new IllegalStateException("Its store cannot be loaded.");
        // Only now: its second port would be two below, which may be taken, and is any free one this way.
        network.setListenPort(Integer.getInteger("port"));
        // Its port for replicas would be open to every network, whatever bindAddress says: it has none.
        Object store = broker.getMessageStore();
        FieldUtils.writeField(store, "haService", new DefaultHAService() {
            @Override public void start() {}
        }, true);
        broker.start();
        // It spins until its first flush. Source: https://github.com/apache/rocketmq/pull/10517
        ((ServiceThread) FieldUtils.readField(broker, "transactionMetricsFlushService", true)).makeStop();
        // Its housekeeping refuses every message on a disk that is 90 % full, as many a laptop's is.
        ((ExecutorService) FieldUtils.readField(store, "scheduledExecutorService", true)).shutdown();
        // These wake up a hundred times a second, for what no lab uses.
        ((BrokerFastFailure) FieldUtils.readField(broker, "brokerFastFailure", true)).shutdown();
        broker.getPopMessageProcessor().getPopBufferMergeService().makeStop();
        broker.getPopMessageProcessor().getPopLongPollingService().makeStop();
        broker.getSubscriptionGroupManager().findSubscriptionGroupConfig("${groups.reset}");
        broker.getTopicConfigManager().updateTopicConfig(new TopicConfig("${topics.delivered}", 1, 1, 6));
        broker.getTopicConfigManager().createTopicOfTranCheckMaxTime(1, 6);
        // What puts new messages into their queues would look a thousand times a second.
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
    // Times that one can wait for: by default 6 s until a check is due, a pass every 30 s, ends noted every 3 s.
    ...{ transactionTimeOut: 500, transactionCheckInterval: 250, transactionOpBatchInterval: 20 },
    // A request passes two threads, not five.
    ...{ serverSelectorThreads: 1, serverNettyWorkerGroupEnable: false },
    // Each level of delay is looked at ten times a second, and no lab delays a message.
    messageDelayLevel: '1s',
    // Small files, and none for what no lab uses.
    ...{ mappedFileSizeCommitLog: 2 ** 24, mappedFileSizeConsumeQueue: 600_000 },
    ...{ messageIndexEnable: false, timerWheelEnable: false, enableCompaction: false, 'tls.server.mode': 'disabled' },
    // It would refuse what has waited for 200 ms on a busy machine.
    brokerFastFailureEnable: false,
    autoCreateTopicEnable: false,
  }),
});
