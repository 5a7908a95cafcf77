import { labs } from '../../../src/labs/index.ts';
import { isFullSuite } from '../../support/full-suite.ts';
import { defineLabTests, usesZooKeeper } from '../../support/labs/lab-tests.ts';

describe('on the JavaScript ZooKeeper driver,', () => {
  before(() => {
    process.env.DISTRIBUTED_LAB_ZOOKEEPER_DRIVER = 'javascript';
  });
  after(() => delete process.env.DISTRIBUTED_LAB_ZOOKEEPER_DRIVER);

  // Labs that start an ensemble run on this driver only in the full suite.
  const selected = labs.filter((lab) => usesZooKeeper(lab) && (isFullSuite || lab.track === 'locks'));
  defineLabTests(selected, 'node-zookeeper-client');
});
