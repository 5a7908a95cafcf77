/** The server for tests that apply to both products. The `mysql` suite runs them again on real MySQL. */
export const sqlKind: 'mysql' | 'mariadb' = process.env.DISTRIBUTED_LAB_TEST_MYSQL === '1' ? 'mysql' : 'mariadb';
