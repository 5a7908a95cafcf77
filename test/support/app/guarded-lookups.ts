/**
 * Runs a program beside a mock name server, without and with a gate, and prints the names that were asked for. Start it
 * in a private network whose resolv.conf names 127.0.0.1.
 */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { runGuarded, startMock } from './guarded-program.ts';

const [root, ...command] = process.argv.slice(2);
const asked = new Set();
const server = createSocket('udp4').on('message', (query, { port, address }) => {
  const end = query.indexOf(0, 12);
  asked.add(query.toString('latin1', 13, end).replace(/\p{Cc}/gu, '.'));
  const isA = query.readUInt16BE(end + 1) === 1;
  const header = Buffer.from([query[0], query[1], 0x81, 0x80, 0, 1, 0, Number(isA), 0, 0, 0, 0]);
  const answer = Buffer.from(isA ? 'c00c000100010000000000047f000001' : '', 'hex');
  server.send(Buffer.concat([header, query.subarray(12, end + 5), answer]), port, address);
});
await once(server.bind(53, '127.0.0.1'), 'listening');
using mock = await startMock(join(root, 'lookups.sock'));
const attempts = ['tcp,provider.example,443', `tcp,allowed.example,${mock.port}`];
const outside = [`allowed.example:${mock.port}`];
const { results, blocked } = await runGuarded(root, [...command, ...attempts], { outside });
const gated = await runGuarded(root, [...command, 'https,pay.example,443'], {}, true);
const answered = { results: gated.results, called: gated.called, leftBehind: existsSync(gated.authority) };
console.log(JSON.stringify({ results, blocked: blocked.map(({ target }) => target), answered, asked: [...asked] }));
server.close();
