/** Small projects in common layouts. Every secret is 'hunter2'. */
export const dependencies = (...names: string[]): string =>
  `<dependencies>${names.map((name) => `<dependency><artifactId>${name}</artifactId></dependency>`).join('')}</dependencies>`;
export const pom = (name: string, parent: string, rest: string): string =>
  `<project><parent><artifactId>${parent}</artifactId><version>3.3.0</version></parent>
  <!-- <artifactId>old</artifactId> --><artifactId>${name}</artifactId>${rest}</project>`;
export const plugin = (name: string, rest = ''): string =>
  `<plugin><artifactId>${name}-maven-plugin</artifactId>${rest}</plugin>`;
const main = 'package com.test;\n@SpringBootApplication class App { static void main(String[] args) {} }';
export const boot = (properties: string, ...libraries: string[]): Record<string, string> => ({
  'pom.xml': pom(
    'shop',
    'spring-boot-starter-parent',
    `${dependencies(...libraries)}<build><plugins>${plugin('spring-boot')}</plugins></build>`,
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
    `<packaging>pom</packaging><modules><module>web</module><module>admin</module><module>db</module></modules>
    <profiles><profile><activation><activeByDefault>true</activeByDefault></activation>
    <properties><env>dev</env></properties></profile></profiles>`,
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
    <plugins>${plugin('spring-boot', '<configuration><classifier>exec</classifier></configuration>')}${plugin('docker')}</plugins></build>`,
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

export interface ExampleProject {
  readonly name: string;
  readonly files: Record<string, string>;
  /** The programs on the PATH, besides `java`. */
  readonly tools?: readonly string[];
  readonly language?: 'zh-cn';
  /** The answer, if the project has several services. */
  readonly service?: string;
}

export const projects: ExampleProject[] = [
  { name: 'an empty folder', files: {} },
  { name: 'a damaged package.json', files: { 'package.json': '{', 'app.js': '' } },
  {
    name: 'a database without a port setting',
    language: 'zh-cn',
    files: { 'package.json': '{"dependencies":{"pg":"8"}}', 'app.js': 'connect(process.env.DB_HOST)' },
  },
  {
    name: 'a database with a port setting',
    files: {
      'package.json': '{"dependencies":{"pg":"8"}}',
      'app.js': 'connect(process.env.DB_HOST, process.env.DB_PORT)',
    },
  },
  {
    name: 'Maven modules',
    files: reactor,
    service: 'web',
  },
  {
    name: 'a service that runs Flyway',
    files: {
      ...boot('', 'postgresql', 'flyway-core', 'spring-boot-starter-actuator'),
      'src/main/resources/db/V1__a.sql': table,
      mvnw: '',
      '.mvn/wrapper/maven-wrapper.properties': '',
    },
  },
  {
    name: 'a service that defaults to H2 and recreates its tables',
    files: {
      ...boot('spring.datasource.url=jdbc:h2:mem:a\nspring.jpa.hibernate.ddl-auto=create', 'mariadb-java-client'),
      'src/main/resources/application-mariadb.properties': 'spring.datasource.url=jdbc:mariadb://db/a',
    },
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
  },
  {
    name: 'a start script that needs a shell',
    files: { 'package.json': node({ start: 'node a.js && node b.js' }) },
  },
  {
    name: 'a service in a subfolder',
    files: {
      'api/package.json': node({ dev: 'nodemon shop.js' }, 'pg'),
      'api/shop.js': 'process.env.STORE',
      'api/.env': 'STORE=postgres://me:hunter2@db/a\nOTHER=hunter2',
      'schema.sql': table,
    },
  },
  {
    name: 'a Django project',
    files: {
      'manage.py': '',
      '.venv/bin/python': '',
      'requirements.txt': 'psycopg',
      'settings.py': 'env("DATABASE_URL")',
    },
  },
  {
    name: 'a migration that would use a fixed address',
    files: { 'manage.py': '', 'requirements.txt': 'psycopg', 'settings.py': '{"HOST": "db"}' },
  },
  {
    name: 'a FastAPI project',
    files: {
      'pyproject.toml': '[project]\ndependencies = ["sqlalchemy", "asyncpg"]',
      'alembic.ini': '',
      'app/main.py': 'class Settings(BaseSettings):\n    db_url: str\napi = FastAPI()\ncreate_async_engine()',
    },
  },
  { name: 'a Python script', files: { 'app.py': '' } },
  {
    name: 'a Go module',
    files: {
      'go.mod': 'require github.com/go-sql-driver/mysql v1',
      'cmd/migrate/main.go': 'func main() { migrate.New() }',
      'cmd/web/main.go': 'func main() { os.Getenv("DB_DSN") }',
      'migrations/1_a.up.sql': table,
    },
  },
  {
    name: 'a Maven project with profiles',
    tools: ['mvn'],
    files: {
      'pom.xml': `<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <groupId>com.test</groupId>
  <artifactId>shop</artifactId>
  <version>1.10</version>
  <properties>
    <java.version>17</java.version>
    <boot.version>3.2.0</boot.version>
    <db.options>useUnicode=true&amp;serverTimezone=UTC</db.options>
  </properties>
  <dependencyManagement>
    <dependencies>
      <dependency><artifactId>spring-boot-dependencies</artifactId><version>\${boot.version}</version></dependency>
      <dependency><artifactId>spring-kafka</artifactId><version>3.1.0</version></dependency>
    </dependencies>
  </dependencyManagement>
  <dependencies>
    <dependency><artifactId>mysql-connector-j</artifactId></dependency>
    <dependency><artifactId>mongodb</artifactId><scope>test</scope></dependency>
    <!-- <dependency><artifactId>postgresql</artifactId></dependency> -->
  </dependencies>
  <build>
    <resources><resource><directory>src/main/env/\${env}</directory></resource></resources>
    <plugins>
      ${plugin('spring-boot', '<executions><execution><goals><goal>repackage</goal></goals></execution></executions>')}
    </plugins>
  </build>
  <profiles>
    <profile>
      <id>prod</id>
      <properties><env>prod</env></properties>
      ${dependencies('nacos-client')}
    </profile>
    <profile>
      <id>dev</id>
      <activation><activeByDefault>true</activeByDefault></activation>
      <properties><env>dev</env></properties>
    </profile>
  </profiles>
</project>`,
      'src/main/java/App.java': main,
      'src/main/env/dev/db.properties': 'orders.url=jdbc:mysql://db/shop?@db.options@\norders.password=hunter2',
      'src/main/env/prod/db.properties': 'reports.url=jdbc:mysql://db/reports',
      'db/V1__stock.sql': table,
    },
  },
  {
    name: 'a Maven project for an old JDK',
    files: {
      // No computer that runs the tests is expected to have JDK 9.
      'pom.xml': `<project>
  <parent><artifactId>spring-boot-starter-parent</artifactId><version>1.5.9.RELEASE</version></parent>
  <artifactId>shop</artifactId>
  ${dependencies('mysql-connector-java', 'lombok')}
  <build><plugins><plugin>
    <artifactId>maven-compiler-plugin</artifactId><configuration><source>9</source></configuration>
  </plugin></plugins></build>
</project>`,
      'src/main/java/App.java': main,
      'src/main/resources/application.properties': 'spring.datasource.url=jdbc:mysql://db/shop',
    },
  },
  {
    name: 'Spring profiles',
    files: {
      ...boot('', 'postgresql', 'redisson', 'spring-boot-docker-compose', 'spring-boot-starter-actuator'),
      'src/main/resources/application.yml': `spring:
  profiles: { active: h2, group: { local: cache } }
  sql.init.mode: always
server: { ssl.enabled: true, servlet.context-path: /api }
management.server.port: 9090
jwt.secret: \${JWT_SECRET}
payments.region: \${REGION}
---
spring.config.activate.on-profile: local
spring.datasource.url: jdbc:postgresql://localhost/shop?currentSchema=sales
audit.datasource: { jdbc-url: 'jdbc:postgresql://localhost/audit', username: me, password: hunter2 }`,
      'src/main/resources/application-cache.yml': 'spring.redis.redisson.file: classpath:redisson.yml',
      'src/main/resources/application-prod.yml': 'spring.datasource.url: jdbc:postgresql://prod/shop',
      'src/main/resources/schema.sql': table,
    },
  },
  {
    name: 'a Gradle project in Groovy',
    files: {
      'settings.gradle': "rootProject.name = 'orders'",
      'gradle.properties': 'release=1.9\nrelease=1.10',
      'build.gradle': `plugins {
  id 'org.springframework.boot' version '3.3.0'
}
version = "\${release}"
java { toolchain { languageVersion = JavaLanguageVersion.of(21) } }
dependencies {
  implementation 'org.springframework.boot:spring-boot-starter-data-redis'
  runtimeOnly 'org.postgresql:postgresql'
  // implementation 'org.springframework.kafka:spring-kafka'
  testImplementation 'org.testcontainers:mongodb'
}`,
      gradlew: '',
      'gradle/wrapper/gradle-wrapper.jar': '',
      'src/main/java/App.java': main,
      'src/main/resources/application.yml': 'spring.jpa.hibernate.ddl-auto: update',
    },
  },
  {
    name: 'a Gradle application in Kotlin',
    tools: ['gradle'],
    files: {
      'settings.gradle.kts': 'rootProject.name = "orders"',
      'build.gradle.kts': `plugins {
  application
}
dependencies {
  implementation(libs.postgresql)
}`,
      'src/main/kotlin/Main.kt':
        'package com.test\nfun main() { System.getenv("DATABASE_URL"); System.getenv("PORT") }',
    },
  },
  {
    name: 'Prisma with pnpm',
    tools: ['pnpm'],
    files: {
      'package.json': node({ start: 'tsx watch src/server.ts', seed: 'tsx seed.ts' }, 'fastify', 'prisma', 'tsx'),
      'pnpm-lock.yaml': '',
      'prisma/schema.prisma': 'datasource db {\n  provider = "postgresql"\n  url = env("DATABASE_URL")\n}',
      'prisma/migrations/1_init/migration.sql': table,
      'src/server.ts': 'app.listen({ port: process.env.PORT ?? 3000 })',
    },
  },
  {
    name: 'a template of variables',
    files: {
      'package.json': node({ start: 'node app.js' }, 'express', 'knex', 'pg', 'mysql2', 'ioredis'),
      '.env.example': `DB_CLIENT=mysql
DB_TYPE=sqlite
DB_HOST=db
DB_PORT=3306
DB_SSL=true
TEST_DB_HOST=db
REDIS_HOST=cache
REDIS_USER=me
HTTP_ADDR=:8080
RUN_MIGRATIONS=false
JWT_SECRET=
API_KEY=hunter2
TOKEN_TTL=15m
SMTP_HOST=mail
MAIL_FROM=ann@shop.test
WEBHOOK=https://shop.test/hunter2
LOG_LEVEL=info`,
      'app.js': `const { JWT_SECRET, API_KEY, TOKEN_TTL, SMTP_HOST, MAIL_FROM, WEBHOOK } = process.env;
const level = process.env.LOG_LEVEL || 'warn';
db.migrate.latest();`,
    },
  },
  {
    name: 'Flask with requirements',
    files: {
      'requirements.txt': 'Flask==3.0.0\nFlask-Migrate\nFlask-SQLAlchemy\n# pika',
      'shop/__init__.py': `from flask import Flask
import flask_migrate
def create_app():
    uri = os.environ.get("DATABASE_URL", "sqlite:///shop.db")`,
      'migrations/env.py': '',
    },
  },
  {
    name: 'Poetry',
    tools: ['poetry'],
    files: {
      'pyproject.toml': `[tool.poetry]
name = "shop"

[tool.poetry.dependencies]
python = "^3.10"
fastapi = "^0.110"
sqlalchemy = { version = "^2.0", extras = ["pymysql"] }

[tool.poetry.group.local.dependencies]
redis = "^5.0"`,
      'poetry.lock': '',
      'alembic.ini': 'sqlalchemy.url = mysql://me:hunter2@db/shop',
      'src/shop/main.py': 'def create_app():\n    return FastAPI(os.environ["DATABASE_URL"], os.environ["REDIS_URL"])',
    },
  },
  {
    name: 'uv',
    tools: ['uv'],
    files: {
      'pyproject.toml': `[project]
name = "shop"
dependencies = [
  "fastapi[standard]>=0.110",
  "psycopg[binary]",
  "sqlmodel",
]

[project.optional-dependencies]
queue = ["pika"]

[dependency-groups]
dev = ["pymongo"]`,
      'uv.lock': '',
      'main.py':
        'app = FastAPI()\nengine = create_engine(os.environ["DATABASE_URL"])\nSQLModel.metadata.create_all(engine)',
    },
  },
  {
    name: 'Pipenv',
    tools: ['pipenv'],
    files: {
      Pipfile: '[packages]\ndjango = "*"\nmysqlclient = { version = "*" }\n\n[dev-packages]\npytest = "*"',
      'manage.py': '',
      'settings.py': 'os.getenv("DB_ENGINE"), os.getenv("DB_HOST"), os.getenv("DB_PORT"), os.getenv("SECRET_KEY")',
    },
  },
  {
    name: 'a Go command with an ORM',
    tools: ['go'],
    files: {
      'go.mod': 'require (\n  gorm.io/driver/postgres v1\n  github.com/redis/go-redis/v9 v9 // indirect\n)',
      'app.env': 'DB_SOURCE=postgresql://me:hunter2@localhost:5432/shop\nSERVER_ADDRESS=0.0.0.0:8080',
      'main.go': 'var serve = &cobra.Command{Use: "serve"}\nfunc main() { db.AutoMigrate(&Stock{}) }',
    },
  },
];
