CREATE TABLE product (
  id text PRIMARY KEY,
  stock integer NOT NULL
);

CREATE TABLE reservation (
  order_id integer PRIMARY KEY,
  product text,
  status text NOT NULL
);

INSERT INTO product VALUES ('book', 8);
INSERT INTO reservation VALUES (1, 'book', 'held'), (2, 'book', 'held');
