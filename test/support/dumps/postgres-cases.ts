/** The forms of Postgres scripts. */
import assert from 'node:assert/strict';
import { itInFullSuite } from '../full-suite.ts';
import type { Loader } from './loader.ts';

export function postgresCases({ load, rows, service, assertKept, endpoint, folder }: Loader): void {
  it('loads a dump with its own database, owners, COPY, a view and a trigger', async () => {
    await load([
      String.raw`\restrict key
        SET transaction_timeout = 0; DROP DATABASE "my-shop";
        CREATE DATABASE "my-shop" WITH TEMPLATE = template0 LOCALE = 'Chinese (Simplified)_China.936';
        \connect -reuse-previous=on "dbname='my-shop'"
        SELECT set_config('search_path', '', false);
        BEGIN; CREATE TABLE public.t (b bytea, note text); CREATE VIEW public.v AS TABLE public.t;
        ALTER VIEW public.v OWNER TO "Owner"; GRANT SELECT ON public.t TO reader, writer;
        CREATE FUNCTION public.mark() RETURNS trigger LANGUAGE plpgsql AS $_$ BEGIN NEW.note = ';'; RETURN NEW; END $_$;
        COPY public.t FROM stdin;${"\n\\\\x00ff\t图书'; -- OWNER TO x\n\\."}
        CREATE TRIGGER mark BEFORE INSERT ON public.t FOR EACH ROW EXECUTE FUNCTION public.mark()`,
    ]);
    assert.equal(endpoint().database, 'my-shop');
    await assertKept('TABLE v', [['\\x00ff', "图书'; -- OWNER TO x"]], 'DELETE FROM t');
    await service('INSERT INTO t VALUES (NULL)');
    assert.deepEqual(await rows('SELECT note FROM t WHERE b IS NULL'), [[';']]);
  });

  itInFullSuite('loads statements that need a transaction and statements that forbid one', async () => {
    await load([
      `CREATE TYPE state AS ENUM ('old'); CREATE TABLE t (id int PRIMARY KEY, next int REFERENCES t INITIALLY DEFERRED, s state);
       LOCK t; INSERT INTO t VALUES (1, 2); INSERT INTO t VALUES (2, 1); CREATE INDEX ON t (s); VACUUM;
       ALTER TYPE state ADD VALUE 'new'; UPDATE t SET s = 'new';
       BEGIN; DELETE FROM t; ROLLBACK;
       BEGIN; SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; SELECT 1; SAVEPOINT a; DELETE FROM t; ROLLBACK TO a; SELECT 1; COMMIT;
       DO $$ BEGIN INSERT INTO t VALUES (3, 1, 'new'); COMMIT; END $$`,
    ]);
    assert.deepEqual(await rows(`SELECT count(*) FROM t WHERE s = 'new'`), [['3']]);
    await assert.rejects(load(['INSERT INTO t VALUES (4, 9)']), /1\.sql:1 failed.*foreign key/);
  });

  itInFullSuite('skips the cleanup of objects that are absent or belong to the sandbox', async () => {
    await load([
      `DROP ROLE lab; DROP ROLE sandbox; ALTER ROLE sandbox WITH LOGIN PASSWORD 'other';
      ALTER TABLE ONLY public.t DROP CONSTRAINT k; SELECT pg_catalog.lo_unlink('1'); CREATE TABLE t AS SELECT 1`,
    ]);
    assert.deepEqual(await rows('TABLE t'), [['1']]);
  });

  itInFullSuite('runs psql commands', async () => {
    await folder.write('db/t.csv', 'v\r\n"a,b"\r\n');
    await folder.write('db/t.sql', `CREATE TABLE t (v text);\n\\copy t FROM 't.csv' CSV HEADER\n`);
    await load([
      String.raw`\set ON_ERROR_STOP on
        CREATE USER app; CREATE USER app PASSWORD 'x'; SELECT 'CREATE DATABASE shop'\gexec
        \c shop app
        \i db/t.sql
        SET standard_conforming_strings = off; INSERT INTO t VALUES ('\';');`,
    ]);
    assert.deepEqual(await rows('TABLE t'), [['a,b'], ["';"]]);
  });

  for (const [title, script, message] of [
    ['a bad row', 'CREATE TABLE t (n int);\nCOPY t FROM stdin;\n1\nx\n\\.\n', /1\.sql:4 failed.*Correct the value/],
    ['a truncated dump', 'CREATE TABLE t (n int);\nCOPY t FROM stdin;\n1\n', /1\.sql:2 failed.*incomplete/],
    ['a missing extension', 'CREATE EXTENSION absent', /1\.sql:1 failed.*lacks this feature/],
    ['an archive', 'PGDMP\x01\x0e\0', /pg_restore -f/],
    ['a file that includes itself', '\\i 1.sql', /include each other/],
  ]) {
    itInFullSuite(`explains ${title}`, () => assert.rejects(load([script]), { code: 'bad-app-file', message }));
  }
}
