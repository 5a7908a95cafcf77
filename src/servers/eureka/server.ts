/**
 * Runs Eureka the way it is usually deployed, as a Spring Cloud server.
 * Source for the settings: EurekaServerConfigBean.java in github.com/spring-cloud/spring-cloud-netflix, 4.3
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
    // Avoids a reverse DNS lookup of the machine's address, which can take seconds.
    'spring.cloud.inetutils.ignored-interfaces': '.+',
    // Without this setting, Eureka mistakes a peer on the same host for itself.
    'eureka.server.my-url': urlOf(`${host}:${port}`),
    'eureka.client.service-url.defaultZone': [`${host}:${port}`, ...peers].map(urlOf).join(),
    ...{ 'eureka.client.register-with-eureka': false, 'eureka.client.fetch-registry': false },
    'eureka.server.wait-time-in-ms-when-sync-empty': 0,
    // The defaults are too slow for a lab. Responses can be 30 seconds stale, heartbeats are 30 seconds apart, and
    // eviction runs every 60 seconds.
    'eureka.server.use-read-only-response-cache': false,
    // Disable the read-write cache too. An instance that registers while the cache is being populated would be missing
    // from responses for three minutes.
    'eureka.server.response-cache-auto-expiration-in-seconds': 0,
    'eureka.server.expected-client-renewal-interval-seconds': 1,
    'eureka.server.eviction-interval-timer-in-ms': 200,
    // Use one replication thread to keep updates in order. Otherwise, an update from one run could reach the peer
    // during the next run. The read timeout is long enough for a busy machine.
    'eureka.server.max-threads-for-peer-replication': 1,
    'eureka.server.peer-node-read-timeout-ms': 3000,
  }),
});
