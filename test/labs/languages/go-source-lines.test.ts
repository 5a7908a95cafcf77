/** Tests the hook records that lines.go writes in a Go exercise project. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdir, readdir, readFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { labsFolder } from '../../../src/common/platform/package-paths.ts';
import { runCommand } from '../../../src/common/platform/processes/run-command.ts';
import { channelVariable } from '../../../src/servers/driver-hooks/channel.ts';
import { OriginReader } from '../../../src/servers/driver-hooks/origin-reader.ts';
import { listenOnLoopback } from '../../../src/servers/network/listen.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';
import { withWindowsFileSharing } from '../../support/simulated-windows.ts';

/** The long path fills a segment after about 500 records. */
const file = `/lab (1)/实验/${'x'.repeat(1000)}.go`;
const program = `package main

import "os"

func main() {
	conn, _ := lineDialer(callerLine).Dial("tcp", os.Args[1])
	for i := 0; i < 2000; i++ {
//line ${file}:7
		conn.Write([]byte("1"))
		conn.Read(make([]byte, 1))
	}
}
`;

describe('the source lines of a Go program @posix', function () {
  this.timeout(120_000);
  const scratch = scratchFolder();

  it('continue in new segments on a system that cannot delete an open file, and leave no files', async () => {
    const cwd = dirname(await scratch.write('main.go', program));
    await scratch.write('lines.go', await readFile(join(labsFolder, 'frames/lines.go')));
    let [sent, located] = [0, 0];
    const server = createServer((socket) => {
      const reader = new OriginReader(scratch.path(String(socket.localPort)), socket.remotePort ?? 0, undefined);
      socket.on('close', () => reader.close()).on('close', () => server.close());
      socket.on('data', () => {
        const line = reader.originAt(sent++)?.line;
        if (line?.file === file && line.line === 7) located++;
        socket.write('.');
      });
    }).unref();
    const port = await listenOnLoopback(server);
    await mkdir(scratch.path(String(port)));
    const env = { ...process.env, [channelVariable]: cwd };
    const running = () => runCommand('go', ['run', 'main.go', 'lines.go', `127.0.0.1:${port}`], { cwd, env });
    await Promise.all([once(server, 'close'), withWindowsFileSharing(running)]);
    assert.equal(located, 2000);
    assert.deepEqual(await readdir(scratch.path(String(port))), []);
  });
});
