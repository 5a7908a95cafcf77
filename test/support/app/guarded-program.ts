/** Runs a program as Break My Service does, without servers, and starts the mocks that it must not reach. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { Credentials } from '../../../src/break-my-service/deploy/isolation/credentials.ts';
import { Guard } from '../../../src/break-my-service/deploy/isolation/guard.ts';
import { ProjectCopy } from '../../../src/break-my-service/deploy/isolation/project-copy.ts';
import { startProgram } from '../../../src/break-my-service/deploy/processes/start-program.ts';
import { Gateway } from '../../../src/break-my-service/deploy/traffic/gateway.ts';
import { Gate } from '../../../src/break-my-service/deploy/traffic/providers/gate.ts';
import { ProviderDoubles } from '../../../src/break-my-service/deploy/traffic/providers/provider-doubles.ts';
import { ServiceDirectory } from '../../../src/break-my-service/deploy/traffic/service-directory.ts';
import { SourceLines } from '../../../src/inspector/origins/source-lines.ts';
import { listenOnLoopback } from '../../../src/servers/network/listen.ts';
import { fixtureOptions } from './fixture-service.ts';

/** With `hasGate`, `called` lists the routes that test doubles have answered. */
export async function runGuarded(root, argv, config = {}, hasGate = false) {
  const { app } = fixtureOptions(root, config);
  const [sourceLines, files] = await Promise.all([SourceLines.open(), ProjectCopy.open(app)]);
  const guard = await Guard.open(app, files);
  const credentials = new Credentials(app.config);
  const directory = new ServiceDirectory(credentials);
  const providers = new ProviderDoubles(app.config, directory, credentials);
  const gate = new Gate(guard, providers, credentials);
  const gateway = await Gateway.open('A', { endpoints: new Map(), callees: new Map(), sourceLines, credentials, gate });
  try {
    const agent = argv[0].endsWith('java') && sourceLines.prepareJava();
    await Promise.all([guard.start(sourceLines.pythonHooks, () => {}), files.update(), agent]);
    guard.allow([{ host: 'localhost', port: gateway.gatePort }]);
    const env = {
      ...process.env,
      ...(hasGate && guard.gateVariables(gateway.gatePort, { cwd: root, env: process.env })),
    };
    const program = startProgram(
      { sourceLines, guard, files, directory },
      { argv, cwd: root, env },
      new Map(),
      () => {},
    );
    const ending = await program.finish(AbortSignal.timeout(60_000));
    const blocked = guard.blocked.take();
    const called = providers.added.map(({ service, name }) => `${name} ${app.config.services[service].host}`);
    return {
      called,
      authority: env.SSL_CERT_FILE,
      results: program.stdout.split('\n').filter(Boolean),
      output: program.output,
      ending: ending.en,
      blocked,
    };
  } finally {
    await Promise.all([guard, files, gateway, directory, sourceLines].map((one) => one.close()));
  }
}

/** Listens on a TCP port, a UDP port and a Unix socket. `reached` names each of them that got anything. */
export async function startMock(path) {
  const reached = [];
  const accept = (name) => (socket) => {
    reached.push(name);
    socket.on('error', () => {}).once('data', () => socket.end('HTTP/1.0 200 OK\r\n\r\n'));
  };
  const [tcp, unix] = [createServer(accept('tcp')), createServer(accept('unix'))];
  const udp = createSocket('udp4').on('message', () => reached.push('udp'));
  const port = await listenOnLoopback(tcp);
  await Promise.all([once(unix.listen(path), 'listening'), once(udp.bind(0, '127.0.0.1'), 'listening')]);
  const close = () => [tcp, unix, udp].map((server) => server.close());
  return { reached, port, path, udpPort: udp.address().port, [Symbol.dispose]: close };
}
