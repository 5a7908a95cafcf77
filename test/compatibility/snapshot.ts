/**
 * Records a release's public interface and stored files for test/labs/package/compatibility.test.ts.
 * Usage: node test/compatibility/snapshot.ts <checkout of the release, built with --production> <name>
 */
import { cpSync, existsSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { brotliCompressSync } from 'node:zlib';
import { callCli, invalidCalls, validCalls } from './cli-calls.ts';
import { publicNames } from './public-names.ts';

const [folder, name] = process.argv.slice(2);
if (!folder || !name) throw new Error('usage: node test/compatibility/snapshot.ts <built checkout> <name>');
const checkout = resolve(folder);
const workspace = mkdtempSync(join(tmpdir(), 'distributed-lab-release-'));

cpSync(join(checkout, 'test/fixtures/workspace-lab'), workspace, { recursive: true });
for (const file of ['naive.ts', 'solution.ts'])
  cpSync(join(checkout, 'src/labs/redis-lock', file), join(workspace, file));
writeFileSync(join(workspace, 'settings.json'), JSON.stringify({ historyFolder: 'runs' }));

const calls: object[] = [];
async function record(args: string[]) {
  const { code, fields } = await callCli(checkout, workspace, args);
  console.log(`${code} dlab ${args.join(' ')}`);
  // Omit `cause` and `line` from search results. Only some violations have these fields, and the violation that a
  // search finds first can vary.
  const stable = fields.includes('.found: boolean') ? fields.filter((field) => !/^\.(cause|line)/.test(field)) : fields;
  // If a valid call fails with a usage error, the call uses a flag that this release does not support. Do not record
  // such calls.
  if (code !== 2 || invalidCalls.includes(args)) calls.push({ args, code, fields: stable });
}
for (const args of [...validCalls, ...invalidCalls]) await record(args);

const runs = globSync(['runs/*redis-lock-wrong-release-naive*.jsonl', 'run.html'], { cwd: workspace }).sort();
for (const file of runs) await record(['check', file]);

const exercises = existsSync(join(workspace, 'distributed-lab')) ? 'distributed-lab' : '.distributed-lab';
// The folder's location differs between releases.
const [progressModule = ''] = globSync('src/**/exercises/progress.ts', { cwd: checkout });
const progress = await import(pathToFileURL(join(checkout, progressModule)).href);
const lab = progress.withMark(progress.withPass(progress.untouched, 'wrong-release', new Date()), 'one-at-a-time');
writeFileSync(join(workspace, exercises, 'progress.json'), progress.formatProgress({ labs: { 'redis-lock': lab } }));

const sources = ['*.{ts,json}', `${exercises}/{redis-lock.*,progress.json}`, '.distributed-lab/order-lock/*'];
const kept = [...runs, ...globSync(sources, { cwd: workspace })];
const files = Object.fromEntries(kept.map((file) => [file, readFileSync(join(workspace, file), 'utf8')]));
const target = join(import.meta.dirname, 'releases', name);
writeFileSync(`${target}.json`, `${JSON.stringify({ names: await publicNames(checkout), calls }, null, 2)}\n`);
writeFileSync(`${target}.workspace.json.br`, brotliCompressSync(JSON.stringify(files)));
rmSync(workspace, { recursive: true });
