/** Small projects in common layouts. Every secret is 'hunter2'. In an expectation, <name> stands for a variable. */
const dependencies = (...names: string[]): string =>
  `<dependencies>${names.map((name) => `<dependency><artifactId>${name}</artifactId></dependency>`).join('')}</dependencies>`;
const pom = (name: string, parent: string, rest: string): string =>
  `<project><parent><artifactId>${parent}</artifactId><version>3.3.0</version></parent>
  <!-- <artifactId>old</artifactId> --><artifactId>${name}</artifactId>${rest}</project>`;
const plugin = (name: string, rest = ''): string =>
  `<plugin><artifactId>${name}-maven-plugin</artifactId>${rest}</plugin>`;
const main = 'package com.test;\n@SpringBootApplication class App { static void main(String[] args) {} }';
export const boot = (properties: string, ...libraries: string[]): Record<string, string> => ({
  'pom.xml': pom(
    'shop',
    'spring-boot-starter-parent',
    `${dependencies(...libraries)}<build>${plugin('spring-boot')}</build>`,
  ),
  'src/main/java/App.java': main,
  'src/main/resources/application.properties': properties,
});
const node = (scripts: object, ...names: string[]): string =>
  JSON.stringify({ scripts, dependencies: Object.fromEntries(names.map((name) => [name, '1'])) });
const table = 'CREATE TABLE stock (id int);';

export const reactor = {
  'pom.xml': pom(
    'all',
    'spring-boot-starter-parent',
    `<packaging>pom</packaging><module>web</module><module>admin</module><module>db</module>
    <profiles><profile><activeByDefault>true</activeByDefault><properties><env>dev</env></properties></profile></profiles>`,
  ),
  mvnw: '',
  'package.json': node({ start: 'vite' }),
  'db/pom.xml': pom('db', 'all', dependencies('mysql-connector-j', 'spring-boot-starter-amqp')),
  'db/src/main/resources/application-dev.yml': `spring.datasource:
  druid.master: { url: "jdbc:mysql://db/shop?allowMultiQueries=true&password=hunter2&requireSSL=true", password: hunter2 }
  dynamic.datasource.slave_1.url: jdbc:p6spy:mysql://db/shop
cache: { host: localhost, port: 6379, password: hunter2 }`,
  'web/pom.xml': pom(
    'web',
    'all',
    `<packaging>war</packaging>${dependencies('db')}<build><finalName>\${project.artifactId}-\${env}</finalName>
    <plugins>${plugin('spring-boot', '<classifier>exec</classifier>')}${plugin('docker')}</plugins></build>`,
  ),
  'web/src/main/java/App.java': main,
  'web/src/main/java/Locks.java': '// redis://localhost:6379\nsetAddress("redis://:hunter2@localhost:6379");',
  'web/src/main/resources/application.yml':
    '\ufeffspring.profiles.active: @env@\r\nserver.servlet.context-path: /shop/',
  'admin/pom.xml': pom('admin', 'all', dependencies('db')),
  'admin/src/main/java/com/test/App.java': `${main}\n@PostMapping("/users/{id}")`,
  'admin/src/main/resources/application.yml': 'server.port: 8081',
  'sql/data.sql': 'INSERT INTO stock VALUES (1);',
  'sql/buy.sql': 'CREATE PROCEDURE buy() BEGIN START TRANSACTION; INSERT INTO stock VALUES (2); END;',
  'sql/oracle.sql': `${table}CREATE TABLE more (id int);`,
  'sql/highgo/shop.sql': `${table}CREATE TABLE more (id int); COMMENT ON TABLE more IS 'a';`,
  'sql/shop_v9.sql': table,
  'sql/shop_v10.sql': table,
};

export const projects: { name: string; files: Record<string, string>; has: string[]; lacks?: string[] }[] = [
  { name: 'an empty folder', files: {}, has: ['start command could not be determined'], lacks: ['node', 'ready'] },
  { name: 'a damaged package.json', files: { 'package.json': '{', 'app.js': '' }, has: ['"node app.js"'] },
  {
    name: 'a database without a port setting',
    files: { 'package.json': '{"dependencies":{"pg":"8"}}', 'app.js': 'connect(process.env.DB_HOST)' },
    has: ['does not seem to read DB_PORT'],
  },
  {
    name: 'a database with a port setting',
    files: {
      'package.json': '{"dependencies":{"pg":"8"}}',
      'app.js': 'connect(process.env.DB_HOST, process.env.DB_PORT)',
    },
    has: ['<postgres.port>'],
    lacks: ['没有读取'],
  },
  {
    name: 'Maven modules',
    files: reactor,
    has: [
      '-jar web/target/web-dev-exec.war',
      '"mvn -B',
      '-Ddocker.skip -DskipDocker -pl web -am package"',
      '["mysql", "redis"]',
      '"SPRING_PROFILES_ACTIVE": "dev"',
      '_DRUID_MASTER_URL": "<mysql.jdbcUrl>&allowMultiQueries=true"',
      'slave_1.url\\":\\"jdbc:p6spy:mysql://<mysql.hosts>',
      '"CACHE_PASSWORD": "<redis.password>"',
      '{ "sql": "sql/shop_v10.sql" }, { "sql": "sql/data.sql" }, { "sql": "sql/buy.sql" } ]',
      'POST /shop/orders',
      'RabbitMQ',
      'Locks.java:2',
      'found: admin.',
    ],
    lacks: ['oracle', 'ready'],
  },
  {
    name: 'a service that runs Flyway',
    files: {
      ...boot('', 'postgresql', 'flyway-core', 'spring-boot-starter-actuator'),
      'src/main/resources/db/V1__a.sql': table,
      mvnw: '',
      '.mvn/wrapper/maven-wrapper.properties': '',
    },
    has: ['target/shop-3.3.0.jar', 'bash mvnw', 'GET /actuator/health', '["postgres"]'],
    lacks: ['"sql"'],
  },
  {
    name: 'a service that defaults to H2 and recreates its tables',
    files: {
      ...boot('spring.datasource.url=jdbc:h2:mem:a\nspring.jpa.hibernate.ddl-auto=create', 'mariadb-java-client'),
      'src/main/resources/application-mariadb.properties': 'spring.datasource.url=jdbc:mariadb://db/a',
    },
    has: ['ACTIVE": "mariadb"', '<mariadb.jdbcUrl>', 'DDLAUTO": "update"'],
  },
  {
    name: 'a Gradle module',
    files: {
      'settings.gradle.kts': '',
      'build.gradle.kts': 'allprojects {\n  version = "2.1"\n}',
      'api/build.gradle.kts': 'id("org.springframework.boot")\nruntimeOnly("mysql:mysql-connector-java:5.1.30")',
      'api/src/main/java/App.java': main,
      'api/src/main/resources/application.yml': 'spring.datasource.url: jdbc:mysql://db/a',
    },
    has: ['api/build/libs/api-2.1.jar', 'gradle -q --no-daemon :api:bootJar', 'jdbc:mysql://<mariadb.hosts>'],
  },
  {
    name: 'a Node project',
    files: {
      'package.json': node(
        { start: 'node dist/main.js', build: 'tsc', migrate: 'knex migrate:latest' },
        'mysql2',
        'ioredis',
        'zookeeper',
      ),
      '.env.example': 'DB_HOST=db\nDB_PASS=hunter2\nMAIL_PASSWORD=hunter2\nPAGE_SIZE=20\nAPP_PORT=3000',
      'src/main.ts': 'const { DB_NAME, MAIL_PASSWORD, PAGE_SIZE } = process.env;',
    },
    has: [
      '"node dist/main.js"',
      'npm install',
      '{ "build": "npm run build" }, { "run": "npm run migrate" }',
      '["mysql", "redis", "zookeeper"]',
      '"DB_NAME": "<mysql.database>"',
      '"PAGE_SIZE": "20"',
      '"APP_PORT": "<port>"',
    ],
  },
  {
    name: 'a start script that needs a shell',
    files: { 'package.json': node({ start: 'node a.js && node b.js' }) },
    has: ['"npm start"'],
  },
  {
    name: 'a service in a subfolder',
    files: {
      'api/package.json': node({ dev: 'nodemon shop.js' }, 'pg'),
      'api/shop.js': 'process.env.STORE',
      'api/.env': 'STORE=postgres://me:hunter2@db/a\nOTHER=hunter2',
      'schema.sql': table,
    },
    has: ['"root": "../api"', '"node shop.js"', '"STORE": "<postgres.url>"', '"sql": "../schema.sql"'],
  },
  {
    name: 'a Django project',
    files: {
      'manage.py': '',
      '.venv/bin/python': '',
      'requirements.txt': 'psycopg',
      'settings.py': 'env("DATABASE_URL")',
    },
    has: [
      '.venv/bin/python manage.py runserver --noreload <port>',
      '[{ "run": ".venv/bin/python manage.py migrate" }]',
    ],
  },
  {
    name: 'a migration that would use a fixed address',
    files: { 'manage.py': '', 'requirements.txt': 'psycopg', 'settings.py': '{"HOST": "db"}' },
    has: ['No variable for the address of Postgres'],
    lacks: ['"run":'],
  },
  {
    name: 'a FastAPI project',
    files: {
      'pyproject.toml': '[project]\ndependencies = ["sqlalchemy", "asyncpg"]',
      'alembic.ini': '',
      'app/main.py': 'class Settings(BaseSettings):\n    db_url: str\napi = FastAPI()\ncreate_async_engine()',
    },
    has: [
      'uvicorn app.main:api',
      '-m venv .venv',
      'install -q sqlalchemy asyncpg uvicorn',
      'alembic upgrade head',
      '"DB_URL": "postgresql+asyncpg://',
    ],
  },
  { name: 'a Python script', files: { 'app.py': '' }, has: ['"python3 app.py"', '"prepare": []'] },
  {
    name: 'a Go module',
    files: {
      'go.mod': 'require github.com/go-sql-driver/mysql v1',
      'cmd/migrate/main.go': 'func main() { migrate.New() }',
      'cmd/web/main.go': 'func main() { os.Getenv("DB_DSN") }',
      'migrations/1_a.up.sql': table,
    },
    has: ['go build -o ./bin/service ./cmd/web', '@tcp(<mysql.hosts>)', '"sql": "migrations"'],
  },
];
