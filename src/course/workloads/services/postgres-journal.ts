/**
 * SQL to append to a Postgres schema when a lab needs to see every row change and uses prepared transactions. It adds a
 * trigger to every existing table that has a primary key. The triggers write to a journal, which the lab's observer
 * reads. NOTIFY would have lower latency, but a transaction that has run NOTIFY cannot be prepared.
 * Every new session plans the trigger function again, so the function uses simple expressions instead of subqueries.
 * Source: https://www.postgresql.org/docs/current/sql-prepare-transaction.html
 */
export const postgresJournal = `
CREATE SCHEMA distributed_lab;
CREATE TABLE distributed_lab.journal (
  seq bigint GENERATED ALWAYS AS IDENTITY,
  made timestamptz NOT NULL DEFAULT clock_timestamp(),
  xid xid8 NOT NULL DEFAULT pg_current_xact_id(),
  made_by text NOT NULL DEFAULT current_setting('application_name'),
  key text NOT NULL,
  cause text NOT NULL,
  before jsonb,
  after jsonb
);
CREATE INDEX ON distributed_lab.journal (xid);
CREATE FUNCTION distributed_lab.write_down() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
  was jsonb := to_jsonb(OLD);
  is_now jsonb := to_jsonb(NEW);
  part text;
  old_id text;
  id text;
BEGIN
  FOREACH part IN ARRAY TG_ARGV LOOP
    old_id := concat_ws(',', old_id, coalesce(was, is_now) ->> part);
    id := concat_ws(',', id, coalesce(is_now, was) ->> part);
  END LOOP;
  IF old_id <> id THEN
    INSERT INTO distributed_lab.journal (key, cause, before) VALUES (concat_ws('/', TG_TABLE_NAME, old_id), 'delete', was);
  END IF;
  INSERT INTO distributed_lab.journal (key, cause, before, after)
  VALUES (concat_ws('/', TG_TABLE_NAME, id), lower(TG_OP), was, is_now);
  RETURN NULL;
END $$;
DO $$
DECLARE journalled record;
BEGIN
  FOR journalled IN
    SELECT i.indrelid::regclass AS name, string_agg(quote_literal(a.attname), ', ' ORDER BY a.attnum) AS key
    FROM pg_index i JOIN pg_attribute a ON a.attrelid = i.indrelid AND a.attnum = ANY (i.indkey)
    JOIN pg_class c ON c.oid = i.indrelid
    WHERE i.indisprimary AND c.relnamespace = 'public'::regnamespace GROUP BY 1
  LOOP
    EXECUTE format('CREATE TRIGGER write_down AFTER INSERT OR UPDATE OR DELETE ON %s FOR EACH ROW
      EXECUTE FUNCTION distributed_lab.write_down(%s)', journalled.name, journalled.key);
  END LOOP;
END $$;`;
