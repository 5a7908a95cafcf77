CREATE TABLE orders (
  id serial PRIMARY KEY,
  product text NOT NULL,
  status text NOT NULL
);

INSERT INTO orders (product, status) VALUES ('book', 'reserved'), ('book', 'paid');
