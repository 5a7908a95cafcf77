CREATE TABLE member (
  id integer PRIMARY KEY,
  email text NOT NULL UNIQUE,
  wristband text NOT NULL UNIQUE,
  credits integer NOT NULL
);

CREATE TABLE guest_pass (
  id serial PRIMARY KEY,
  member_id integer NOT NULL REFERENCES member,
  month text NOT NULL DEFAULT to_char(now(), 'YYYY-MM'),
  guest text NOT NULL
);

CREATE TABLE credit_transfer (
  id serial PRIMARY KEY,
  sender_id integer NOT NULL REFERENCES member,
  recipient_id integer NOT NULL REFERENCES member,
  credits integer NOT NULL
);

CREATE TABLE invoice (
  id integer PRIMARY KEY,
  member_id integer NOT NULL REFERENCES member,
  cents integer NOT NULL,
  status text NOT NULL DEFAULT 'open',
  attempts integer NOT NULL DEFAULT 0,
  provider text,
  charge_id text
);

CREATE TABLE branch (
  id integer PRIMARY KEY,
  name text NOT NULL
);

CREATE TABLE staff (
  id integer PRIMARY KEY,
  branch_id integer NOT NULL REFERENCES branch,
  name text NOT NULL,
  role text NOT NULL CHECK (role IN ('manager', 'trainer'))
);

CREATE TABLE gym_class (
  id integer PRIMARY KEY,
  branch_id integer NOT NULL REFERENCES branch,
  title text NOT NULL,
  day text NOT NULL,
  hour integer NOT NULL,
  room integer NOT NULL,
  UNIQUE (branch_id, day, hour, room)
);

CREATE TABLE booking (
  class_id integer REFERENCES gym_class,
  member_id integer REFERENCES member,
  PRIMARY KEY (class_id, member_id)
);

CREATE TABLE notice (
  id serial PRIMARY KEY,
  member_id integer NOT NULL REFERENCES member,
  message text NOT NULL,
  created_at timestamptz NOT NULL DEFAULT now()
);

CREATE TABLE locker (
  id integer PRIMARY KEY,
  branch_id integer NOT NULL REFERENCES branch
);

CREATE TABLE locker_rental (
  locker_id integer PRIMARY KEY REFERENCES locker,
  member_id integer NOT NULL REFERENCES member,
  grant_id text
);
