/**
 * Eureka as people run it: Spring Cloud's server.
 * Source of the settings: EurekaServerConfigBean.java of github.com/spring-cloud/spring-cloud-netflix, 4.3
 */

import { jarServer } from '../core/jar-server.ts';
import type { ServerDefinition } from '../core/server.ts';
import { eurekaAdmin, version } from './admin.ts';
import jars from './jars.json' with { type: 'json' };

const main = `
@org.springframework.boot.autoconfigure.EnableAutoConfiguration
@org.springframework.cloud.netflix.eureka.server.EnableEurekaServer
public class Main {
    public static void main(String[] args) {
        Thread.currentThread().setContextClassLoader(Main.class.getClassLoader());
        org.springframework.boot.SpringApplication.run(Main.class, args);
    }
}`;

const urlOf = (address: string): string => `http://${address}/eureka/`;

export const server: ServerDefinition = jarServer({
  admin: eurekaAdmin,
  version,
  jars,
  megabytes: 39,
  port: 8761,
  main,
  properties: ({ host, port, folder, peers }) => ({
    ...{ 'server.address': host, 'server.port': port, 'java.io.tmpdir': folder },
    ...{ 'spring.main.banner-mode': 'off', 'logging.level.root': 'error', 'eureka.dashboard.enabled': false },
    // It would ask for the name of the machine's address, which can take seconds.
    'spring.cloud.inetutils.ignored-interfaces': '.+',
    // Without it a peer on the same host is taken for the server itself.
    'eureka.server.my-url': urlOf(`${host}:${port}`),
    'eureka.client.service-url.defaultZone': [`${host}:${port}`, ...peers].map(urlOf).join(),
    ...{ 'eureka.client.register-with-eureka': false, 'eureka.client.fetch-registry': false },
    'eureka.server.wait-time-in-ms-when-sync-empty': 0,
    // Times that one can wait for: by default answers are up to 30 s old, heartbeats 30 s apart, evictions 60 s.
    'eureka.server.use-read-only-response-cache': false,
    // And no other cache: one that is filled just while an instance registers lacks it for three minutes.
    'eureka.server.response-cache-auto-expiration-in-seconds': 0,
    'eureka.server.expected-client-renewal-interval-seconds': 1,
    'eureka.server.eviction-interval-timer-in-ms': 200,
    // In order, so that nothing of one run reaches the peer in the midst of the next; and with the patience for a busy machine.
    'eureka.server.max-threads-for-peer-replication': 1,
    'eureka.server.peer-node-read-timeout-ms': 3000,
  }),
});
