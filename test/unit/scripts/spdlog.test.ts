/** Tests the replacement for VS Code's logger, using the same calls that VS Code makes. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

interface Logger {
  debug(message: string): void;
  info(message: string): void;
  error(message: string): void;
  setLevel(level: number): void;
  setPattern(pattern: string): void;
  clearFormatters(): void;
  flush(): void;
  drop(): void;
}

const spdlog = createRequire(import.meta.url)('../../../scripts/setup/spdlog.cjs') as {
  setFlushOn(level: number): void;
  createAsyncRotatingLogger(name: string, file: string, bytes: number, files: number): Promise<Logger>;
};

describe('the logger for VS Code in the browser', () => {
  let folder: string;
  let file: string;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'distributed-lab-'));
    file = join(folder, 'logs', 'lab.log');
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  async function logger(bytes = 1000): Promise<Logger> {
    spdlog.setFlushOn(0);
    return spdlog.createAsyncRotatingLogger('lab', file, bytes, 6);
  }

  it('creates the file before the first line is logged', async () => {
    await logger();
    assert.equal(readFileSync(file, 'utf8'), '');
  });

  it('writes the time and level, and omits messages below the configured level', async () => {
    const log = await logger();
    log.setPattern('%Y-%m-%d %H:%M:%S.%e [%l] %v');
    log.debug('a');
    log.info('b');
    log.setLevel(1);
    log.debug('c');
    const lines = readFileSync(file, 'utf8').replace(/^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\.\d{3} /gm, '');
    assert.equal(lines, '[info] b\n[debug] c\n');
  });

  it('writes preformatted text unchanged, appends to an existing file, and rotates it', async () => {
    for (const text of ['one\n', 'two\n', 'three\n']) {
      const log = await logger(5);
      log.clearFormatters();
      log.error(text);
      log.flush();
      log.drop();
    }
    assert.equal(readFileSync(`${file}.old`, 'utf8'), 'one\ntwo\n');
    assert.equal(readFileSync(file, 'utf8'), 'three\n');
  });
});
