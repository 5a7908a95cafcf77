import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { ProjectFiles } from '../../../../src/break-my-service/setup/init/project/project-files.ts';
import { servicesIn } from '../../../../src/break-my-service/setup/init/project/survey.ts';
import { scaffoldApp } from '../../../../src/break-my-service/setup/init/scaffold.ts';
import { readApp } from '../../../../src/break-my-service/setup/service-file/read.ts';
import { splitCommand } from '../../../../src/break-my-service/setup/service-file/syntax.ts';
import { maxBytes } from '../../../../src/common/platform/files/size-limits.ts';
import { scratchFolder } from '../../../support/scratch-folder.ts';
import { boot, dependencies, plugin, pom, reactor } from './scaffold-projects.ts';

describe('reading the manifests of a project', () => {
  const folder = scratchFolder();
  const { PATH } = process.env;
  before(() => Object.assign(process.env, { PATH: '' }));
  after(() => Object.assign(process.env, { PATH }));

  const write = async (files: Record<string, string>): Promise<string> => {
    for (const [path, content] of Object.entries(files)) await folder.write(path, content);
    return folder.path('');
  };
  const planOf = async (files: Record<string, string>) => {
    const [service] = servicesIn(new ProjectFiles(await write(files), []));
    assert.ok(service);
    const plan = await service.plan();
    return { ...plan, start: plan.start ?? '', servers: [...new Set(plan.servers)] };
  };
  const maven = (rest: string, properties = ''): Record<string, string> => ({
    ...boot(properties),
    'pom.xml': pom('shop', 'spring-boot-starter-parent', rest),
  });
  const build = (rest = '', plugins = ''): string =>
    `<build>${rest}<plugins>${plugin('spring-boot')}${plugins}</plugins></build>`;
  const python = (manifest: string, name = 'pyproject.toml'): Record<string, string> => ({
    [name]: manifest,
    'main.py': 'app = FastAPI()',
  });

  describe('in a POM', () => {
    const archives: [what: string, xml: string, archive: string][] = [
      ['keeps a version as text', `<version>1.10</version>${build()}`, 'shop-1.10'],
      ['ignores a comment', build('<!-- <finalName>old</finalName> -->'), 'shop-3.3.0'],
      ['ignores an empty element', build('<finalName/>'), 'shop-3.3.0'],
      ['reads CDATA', build('<finalName><![CDATA[store]]></finalName>'), 'store'],
      [
        'ignores markup in CDATA',
        `<description><![CDATA[Set <version>9</version>. <!-- ]]></description>${build()}<!-- end -->`,
        'shop-3.3.0',
      ],
      ['reads a character reference', build('<finalName>a&#45;b</finalName>'), 'a-b'],
      [
        'reads an element with a namespace',
        build('<finalName xmlns="http://maven.apache.org/POM/4.0.0">store</finalName>'),
        'store',
      ],
      [
        'reads an empty property',
        `<version>2\${changelist}</version><properties><changelist/></properties>${build()}`,
        'shop-2',
      ],
      [
        "does not take a contributor's name for that of the project",
        `<contributors><contributor><name>Ann</name></contributor></contributors>${build(`<finalName>\${project.name}</finalName>`)}`,
        'shop',
      ],
      [
        "does not take a plugin's properties for those of the project",
        `${build(`<finalName>\${env}</finalName>`, plugin('other', '<configuration><properties><env>it</env></properties></configuration>'))}
        <properties><env>dev</env></properties>`,
        'dev',
      ],
      [
        'prefers the last default profile',
        `${build(`<finalName>\${env}</finalName>`)}<profiles>${['a', 'b']
          .map(
            (env) =>
              `<profile><activation><activeByDefault>true</activeByDefault></activation><properties><env>${env}</env></properties></profile>`,
          )
          .join('')}</profiles>`,
        'b',
      ],
    ];
    for (const [what, xml, archive] of archives) {
      it(what, async () => {
        assert.equal((await planOf(maven(xml))).start.split(' -jar ')[1], `target/${archive}.jar`);
      });
    }

    it('accepts a byte-order mark, CRLF and the entities of a DOCTYPE', async () => {
      const files = maven(build('<finalName>&name;</finalName>'));
      files['pom.xml'] =
        `\ufeff<?xml version="1.0"?>\r\n<!DOCTYPE project [\r\n<!ENTITY name "store">\r\n]>\r\n${files['pom.xml']}\r\n`;
      assert.match((await planOf(files)).start, /target\/store\.jar$/);
    });

    const connector = (version: string): string =>
      `<dependencies><dependency><artifactId>mysql-connector-java</artifactId><version>${version}</version></dependency></dependencies>`;

    it('prefers the version of a dependency to the managed one', async () => {
      const xml = `<dependencyManagement>${connector('5.1.30')}</dependencyManagement>${connector('8.0.33')}`;
      assert.equal((await planOf(maven(xml))).database, 'mysql');
    });

    it("ignores the version of a plugin's dependency", async () => {
      const xml = dependencies('mysql-connector-java') + build('', plugin('mybatis-generator', connector('5.1.30')));
      assert.equal((await planOf(maven(xml))).database, 'mysql');
    });

    it('does not take a source folder for the version of Java', async () => {
      const plugins = `${plugin('build-helper', '<configuration><sources><source>gen</source></sources></configuration>')}
        <plugin><artifactId>maven-compiler-plugin</artifactId><configuration><source>99</source></configuration></plugin>`;
      assert.match((await planOf(maven(build('', plugins)))).notes.map(({ en }) => en).join(), /JDK 99/);
    });

    it("does not take a property for Spring Boot's plugin", async () => {
      const xml = '<properties><spring-boot-maven-plugin.version>3</spring-boot-maven-plugin.version></properties>';
      assert.match((await planOf(maven(xml))).start, / -cp /);
    });

    it('skips an image plugin in any profile', async () => {
      const xml = `<profiles><profile><activation><jdk>[17,)</jdk></activation>${build('', plugin('jib'))}</profile></profiles>`;
      assert.match((await planOf(maven(xml))).build.join(), / -Djib\.skip /);
    });

    it('ignores the settings of a module whose dependency is commented out', async () => {
      const { env } = await planOf({
        ...reactor,
        'web/pom.xml': pom('web', 'all', `<!-- ${dependencies('cache')} -->${dependencies('db')}`),
        'cache/src/main/resources/application-dev.yml': 'old.url: jdbc:mysql://db/old',
      });
      assert.deepEqual(['OLD_URL' in env, 'SPRING_DATASOURCE_DRUID_MASTER_URL' in env], [false, true]);
    });
  });

  describe('in TOML', () => {
    const cases: [what: string, toml: string, servers: string[], name?: string][] = [
      ['ignores a comment after a value', '[project]\ndependencies = [\n"asyncpg", # not "redis"\n]', ['postgres']],
      ['ignores a description', '[project]\ndescription = "Postgres-free"\ndependencies = ["pymysql"]', ['mysql']],
      [
        "ignores another tool's settings",
        '[project]\ndependencies = ["asyncpg"]\n[[tool.mypy.overrides]]\nmodule = ["redis.*"]',
        ['postgres'],
      ],
      [
        'ignores optional dependencies in an inline table',
        '[project]\ndependencies = ["asyncpg"]\noptional-dependencies = { cache = ["redis"] }',
        ['postgres'],
      ],
      [
        'reads an indented table after the optional dependencies',
        '[dependency-groups]\ndev = ["redis"]\n  [project]\n  dependencies = ["asyncpg"]',
        ['postgres'],
      ],
      [
        "reads the extras of Poetry's dependencies, but not its optional ones",
        '[tool.poetry.dependencies]\ndatabases = { extras = ["asyncpg"] }\nredis = { version = "5", optional = true }',
        ['postgres'],
      ],
      [
        'accepts a byte-order mark and CRLF',
        '\ufeff[project]\r\ndependencies = [\r\n"asyncpg",\r\n]\r\n',
        ['postgres'],
      ],
      [
        'ignores the scripts of a Pipfile',
        '[packages]\npymysql = "*"\n[scripts]\ncache = "redis-server"',
        ['mysql'],
        'Pipfile',
      ],
    ];
    for (const [what, toml, servers, name] of cases)
      it(what, async () => assert.deepEqual((await planOf(python(toml, name))).servers, servers));

    it('installs the dependencies of a multi-line array in any quoting', async () => {
      const toml = `[tool.hatch.envs.docs]\ndependencies = ["mkdocs"]\n[project]\ndependencies = [
        'fastapi[standard]>=0.110', # or "flask"
        'uvloop; sys_platform != "win32"',
        "private @ https://me:hunter2@example.com/private.zip",
      ]`;
      assert.deepEqual(splitCommand((await planOf(python(toml))).build[1] ?? '').slice(5), [
        'fastapi[standard]>=0.110',
        "uvloop; sys_platform != 'win32'",
      ]);
    });
  });

  describe('that cannot be parsed', () => {
    const withDoctype = (entities: string, body: string): Record<string, string> => ({
      ...boot(''),
      'pom.xml': `<!DOCTYPE project [${entities}]><project><name>${body}</name></project>`,
    });
    const padding = ' '.repeat(maxBytes.text);
    const cases: [what: string, files: Record<string, string>, note: RegExp][] = [
      ['a mismatched tag', maven('\n<hunter2></name>'), /syntax error at pom\.xml:3\. Correct it/],
      ['a truncated POM', { ...boot(''), 'pom.xml': '<project><!-- ' }, /syntax error at pom\.xml:1\./],
      ['an unclosed string', python('[project]\ntoken = "hunter2\n'), /syntax error at pyproject\.toml:2\./],
      ['a duplicate key', python('[packages]\na = "1"\na = "2"', 'Pipfile'), /syntax error at Pipfile:3\./],
      ['a huge POM', maven(padding), /pom\.xml could not be read.* Check "start"/],
      ['a huge TOML file', python(padding + padding), /pyproject\.toml could not be read/],
      ['deep nesting', maven('<a>'.repeat(20_000) + '</a>'.repeat(20_000)), /pom\.xml could not be read/],
      ['an external entity', withDoctype('<!ENTITY a SYSTEM "other.txt">', '&a;'), /pom\.xml could not be read/],
      [
        'entities that expand to gigabytes',
        withDoctype(`<!ENTITY a "${'a'.repeat(9000)}">`, '&a;'.repeat(200_000)),
        /pom\.xml could not be read/,
      ],
    ];
    for (const [what, files, note] of cases) {
      it(`writes a valid file with a note about ${what}`, async () => {
        const root = await write(files);
        const { file, notes } = await scaffoldApp(root, 'en');
        await readApp(root, file);
        assert.match(notes[0]?.en ?? '', note);
        assert.doesNotMatch(await readFile(file, 'utf8'), /hunter2/);
      });
    }

    it('uses the readable part of a malformed POM', async () => {
      const { database } = await planOf(maven(`<name>R&D</name>${dependencies('postgresql')}`));
      assert.equal(database, 'postgres');
    });
  });
});
