/** A scenario that is named after its request can have a token in its name, which tests and histories must not store. */
import { hash } from 'node:crypto';
import type { AppTest } from '../../../common/protocol/app/cases.ts';
import { mask } from '../../../common/redaction/credential-patterns.ts';
import { secretsInPaths } from '../../../common/redaction/unnamed-secrets.ts';
import type { AppConfig } from './config.ts';

/** The digest keeps two names apart that differ only in their tokens. */
export const storedName = (scenario: string): string =>
  secretsInPaths(scenario).reduce(
    (rest, token) => rest.replaceAll(token, mask + hash('sha256', token).slice(0, 4)),
    scenario,
  );

/** Restores the scenario's name as the service file has it. */
export const withWrittenName = (test: AppTest, { scenarios }: AppConfig): AppTest => ({
  ...test,
  scenario: Object.keys(scenarios).find((name) => storedName(name) === test.scenario) ?? test.scenario,
});
