/** Runs one contender of the throughput benchmark in its own process: `<plain | server kind> <target port>`. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { Inspector } from '../../../src/inspector/inspector.ts';
import { ClientFaults } from '../../../src/inspector/proxy/client-faults.ts';
import { SandboxProxy } from '../../../src/inspector/proxy/proxy.ts';
import type { InspectedKind } from '../../../src/protocol/inspector/records.ts';

const [mode, targetPort] = process.argv.slice(2);
const target = { host: '127.0.0.1', port: Number(targetPort) };

async function plainRelay(): Promise<number> {
  const listener = createServer({ noDelay: true }, (client) => {
    const server = connect({ ...target, noDelay: true }).on('error', () => client.destroy());
    client.on('error', () => server.destroy());
    client.pipe(server).pipe(client);
  });
  await once(listener.listen(0, target.host), 'listening');
  return (listener.address() as AddressInfo).port;
}

async function sandboxProxy(kind: InspectedKind): Promise<number> {
  const inspector = new Inspector({
    mode: 'sandbox',
    runtime: 'processes',
    patterns: { lockKeys: [], ignoreKeys: [] },
  });
  inspector.addServer({ id: kind, kind, address: `${target.host}:${target.port}` });
  // The editor receives each batch in serialized form.
  inspector.subscribe((events) => JSON.stringify(events));
  const proxy = await SandboxProxy.open({
    server: kind,
    kind,
    port: 0,
    target: () => target,
    identify: async () => ({ id: 'benchmark' }),
    faults: new ClientFaults(() => {}),
    sink: inspector.traffic,
    now: inspector.now,
    onError(error) {
      console.error(error);
      process.exit(1);
    },
  });
  return proxy.port;
}

process.on('disconnect', () => process.exit());
process.on('message', () => process.send?.(process.cpuUsage()));
process.send?.(await (mode === 'plain' ? plainRelay() : sandboxProxy(mode as InspectedKind)));
