/** Checks that terms are consistent across the Command Palette, tree view, panel, guides, README and CLI output. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { labs } from '../../src/labs/index.ts';

/** Pairs each preferred term with a regular expression that matches its disallowed synonyms. */
const names: readonly (readonly [preferred: string, avoided: RegExp])[] = [
  ['开始实验', /启动实验/],
  ['环境诊断', /环境检查|检查本机/],
  ['没守住', /被?打破了?/],
  ['隔离令牌（fencing token），之后“令牌”', /栅栏令牌|(?<!隔离令牌(\*\*)?（)fencing token/i],
  ['死信；半消息：挂起', /停放|搁置/],
  ['关键性事务（pivot transaction）', /枢轴/],
  ['消息表、防重表', /发件表|收件表/],
  ['准备阶段、提交阶段', /承诺途中|提交途中/],
  ['宕机', /死掉的(服务|协调者|进程|持有者)/],
  ['复制给其他节点', /抄送/],
  ['参考答案', /查看答案|对比答案/],
];

const json = (file: string): Record<string, string> => JSON.parse(readFileSync(file, 'utf8')) as Record<string, string>;
const titles = { en: json('package.nls.json'), 'zh-cn': json('package.nls.zh-cn.json') };

/** Files that contain user-facing text. Verdict text is checked separately, using each lab's `verdicts.txt`. */
const files = globSync([
  'README*.md',
  'docs/reference/labs*.md',
  '{sample,media/walkthrough}/*.md',
  'package.nls*.json',
  'src/{break-my-service,cli,extension,servers/runtimes,engine,course,common/{text,servers,faults,protocol,verdicts,course,inspector}}/**/*.ts',
  'src/labs/*/{guide,guide.zh-cn}.md',
  'src/labs/*/{lab,exercise}.ts',
  'scripts/*.ts',
  'scripts/{generate,libraries}/*.ts',
  'webview/strings/*.ts',
]);

describe('user-facing text', () => {
  it('is collected from more than 150 files', () => {
    assert.ok(files.length > 150, `${files.length} files`);
  });

  for (const [preferred, avoided] of names) {
    it(`uses ${preferred} consistently`, () => {
      const lines = files.flatMap((file) =>
        readFileSync(file, 'utf8')
          .split('\n')
          .filter((line) => /\p{Script=Han}/u.test(line) && avoided.test(line))
          .map((line) => `${file}: ${line.trim().slice(0, 80)}`),
      );
      assert.deepEqual(lines, []);
    });
  }

  it('refers to commands by their Command Palette titles', () => {
    const known = new Set(
      Object.values(titles).flatMap((all) => Object.values<string>(all).map((title) => title.trim())),
    );
    const named = files.flatMap((file) =>
      [...readFileSync(file, 'utf8').matchAll(/(?:["“`]|\*\*)Distributed Lab[:：] ?([^"”`*]+)/g)].map(
        (match) => match[1],
      ),
    );
    assert.ok(named.length > 15, `${named.length} commands are named`);
    assert.deepEqual(
      [...new Set(named)].filter((title) => title !== undefined && !known.has(title)),
      [],
    );
  });

  it('refers to labs by title instead of folder name in the guides', () => {
    const folders = new RegExp(`\`(${labs.map(({ id }) => id).join('|')})\``, 'g');
    const guides = files.filter((file) => /guide(\.zh-cn)?\.md$/.test(file));
    assert.equal(guides.length, 2 * labs.length);
    assert.deepEqual(
      guides.flatMap((file) => [...readFileSync(file, 'utf8').matchAll(folders)].map(([name]) => `${file}: ${name}`)),
      [],
    );
  });
});
