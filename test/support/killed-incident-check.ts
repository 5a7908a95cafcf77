/** Starts to check an incident as `dlab` does, and is killed when the search begins. */
import { incidentsFolder } from '../../src/common/platform/package-paths.ts';
import { checkFix } from '../../src/course/incidents/checks.ts';
import { readIncidents } from '../../src/course/incidents/incident.ts';
import { projectIn } from '../../src/course/incidents/project.ts';
import { cleanUpWhenKilled } from '../../src/servers/runtimes/cleanup/sweep.ts';

cleanUpWhenKilled();
for (const incident of readIncidents(incidentsFolder).slice(0, 1)) {
  await checkFix(projectIn('.', incident, 'javascript'), async () => {
    process.kill(process.pid, 'SIGKILL');
    return [];
  });
}
