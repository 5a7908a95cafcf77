INSERT INTO member (id, email, wristband, credits)
SELECT n, 'member' || n || '@example.com', 'WB-' || lpad(n::text, 3, '0'), 100
FROM generate_series(1, 40) n;

INSERT INTO guest_pass (member_id, month, guest) VALUES
  (31, to_char(now() - interval '1 month', 'YYYY-MM'), 'Olga'),
  (32, to_char(now() - interval '1 year', 'YYYY-MM'), 'Piet'),
  (34, to_char(now(), 'YYYY-MM'), 'Rosa');

INSERT INTO invoice (id, member_id, cents)
SELECT n, n, 4900 FROM generate_series(1, 20) n
UNION ALL VALUES (21, 2, 1250), (22, 2, 9900), (23, 3, 4900);

INSERT INTO branch (id, name)
SELECT n, 'Branch ' || n FROM generate_series(1, 21) n;

INSERT INTO staff (id, branch_id, name, role)
SELECT n, n, 'Ann ' || n, 'manager' FROM generate_series(1, 20) n
UNION ALL
SELECT n + 20, n, 'Bob ' || n, 'manager' FROM generate_series(1, 20) n
UNION ALL
SELECT n, 21, 'Cleo ' || n, 'manager' FROM generate_series(41, 43) n
UNION ALL
SELECT n + 100, n, 'Dev ' || n, 'trainer' FROM generate_series(1, 21) n;

INSERT INTO gym_class (id, branch_id, title, day, hour, room)
SELECT n, n, 'Yoga', 'monday', 18, 1 FROM generate_series(1, 21) n
UNION ALL VALUES
  (22, 21, 'Spin', 'monday', 19, 1),
  (23, 21, 'Boxing', 'tuesday', 18, 1),
  (24, 21, 'Pilates', 'wednesday', 18, 1),
  (25, 21, 'Spin', 'wednesday', 18, 2);

INSERT INTO booking (class_id, member_id)
SELECT n, n + seat FROM generate_series(1, 20) n, generate_series(0, 19) seat
WHERE n > 1 OR seat < 2
UNION ALL VALUES (22, 31), (22, 32), (22, 33), (23, 34);

INSERT INTO locker (id, branch_id)
SELECT n, n FROM generate_series(1, 20) n;
