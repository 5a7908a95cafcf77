import { labs } from '../../../src/labs/index.ts';
import { defineLabTests } from '../../support/labs/lab-tests.ts';
import { allowNativeDriver } from '../../support/zookeeper-driver.ts';

describe('on the native ZooKeeper driver,', () => {
  allowNativeDriver();

  // The drivers differ most in how they report a suspended or expired session.
  defineLabTests(
    labs.filter(({ id }) => id === 'zk-session-pause'),
    'zookeeper',
  );
});
