/**
 * Selects the ZooKeeper driver that users get by default. Mocha loads this file first, because clients would otherwise
 * prefer the native driver, which the test runner builds for its contract tests.
 */
import { withEnvironment } from './with-environment.ts';

const variable = 'DISTRIBUTED_LAB_ZOOKEEPER_DRIVER';
process.env[variable] = 'javascript';

/** Runs `work` with the native driver, if that has been built. */
export function withNativeDriver<T>(work: () => T): Promise<Awaited<T>> {
  return withEnvironment({ [variable]: '' }, work);
}

/** Lets the tests of the enclosing `describe` use the native driver. */
export function allowNativeDriver(): void {
  before(() => {
    delete process.env[variable];
  });
  after(() => {
    process.env[variable] = 'javascript';
  });
}
