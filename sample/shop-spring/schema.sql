CREATE TABLE product (
  id text PRIMARY KEY,
  stock integer NOT NULL,
  version integer NOT NULL DEFAULT 0
);

CREATE TABLE orders (
  id serial PRIMARY KEY,
  product text NOT NULL REFERENCES product,
  customer text NOT NULL
);

CREATE TABLE coupon (
  id serial PRIMARY KEY,
  customer text NOT NULL
);

INSERT INTO product (id, stock) VALUES ('book', 10);
