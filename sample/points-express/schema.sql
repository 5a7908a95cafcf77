CREATE TABLE orders (id serial PRIMARY KEY, customer text NOT NULL, amount int NOT NULL);
CREATE TABLE account (customer text PRIMARY KEY, points int NOT NULL DEFAULT 0, gifts int NOT NULL DEFAULT 0);
CREATE TABLE profile (customer text PRIMARY KEY, city text NOT NULL, version int NOT NULL);
CREATE TABLE mailing_list (LIKE profile INCLUDING ALL);
CREATE TABLE outbox (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), queue text NOT NULL, body jsonb NOT NULL);
CREATE TABLE inbox (id text PRIMARY KEY);

INSERT INTO account (customer) VALUES ('ann');
INSERT INTO profile VALUES ('ann', 'Paris', 1);
INSERT INTO mailing_list SELECT * FROM profile;
