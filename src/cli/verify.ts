import type { Claim } from '../authoring/claim.ts';
import { verifyLab } from '../authoring/verify.ts';
import { searchSeconds } from '../protocol/search.ts';
import type { Settings } from '../protocol/settings.ts';
import { numberOf, parse } from './arguments.ts';
import { inLaboratory } from './laboratory.ts';
import { type AllLabs, allLabs } from './labs.ts';
import { readSettings } from './settings.ts';
import { language } from './usage.ts';

const options = {
  seconds: { type: 'string' },
  runtime: { type: 'string' },
  settings: { type: 'string' },
  json: { type: 'boolean' },
} as const;

type Tell = (lab: string, claim: Claim) => void;

/** `dlab verify [<lab>]`: 0 when all that the labs say of themselves is so, 1 when something is not. */
export async function verify(args: string[]): Promise<number> {
  const { values, positionals } = parse(args, options, ['[<lab>]']);
  const settings = await readSettings(values.settings, values.runtime);
  const seconds = numberOf('--seconds', values.seconds, 0, searchSeconds.most) ?? settings.search.seconds;
  let failed = 0;
  const tell: Tell = (lab, claim) => {
    if (!claim.proven) failed++;
    process.stdout.write(values.json ? `${JSON.stringify(jsonOf(lab, claim))}\n` : plainLines(lab, claim));
  };
  await verifyAll(await allLabs(), positionals[0], { ...settings, seconds }, tell);
  return failed === 0 ? 0 : 1;
}

/** @param wanted one lab; undefined: all of them */
async function verifyAll(
  all: AllLabs,
  wanted: string | undefined,
  { seconds, ...settings }: Settings & { readonly seconds: number },
  tell: Tell,
): Promise<void> {
  const isWanted = ({ id }: { readonly id: string }): boolean => wanted === undefined || id === wanted;
  const labs = all.labs.filter(isWanted);
  // Another of the same name may be in order.
  const broken = all.broken.filter(isWanted);
  for (const { id, error } of broken) {
    const claim = error.code === 'bad-guide' ? 'guides' : 'readable';
    tell(id, { claim, proven: false, sentence: error.text });
  }
  if (labs.length === 0 && broken.length > 0) return;
  await inLaboratory(all, settings, async ({ laboratory, signal }) => {
    // Says which labs there are.
    if (labs.length === 0) await laboratory.open(wanted ?? '', signal, () => {});
    for (const lab of labs) {
      const info = all.catalogue.find(({ id }) => id === lab.id);
      if (!info) continue;
      for await (const claim of verifyLab(lab, info, laboratory, signal, seconds)) tell(lab.id, claim);
    }
  });
}

function jsonOf(lab: string, { sentence, ...claim }: Claim): object {
  return { lab, ...claim, sentence: sentence[language] };
}

function plainLines(lab: string, { claim, scene, client, proven, sentence, history }: Claim): string {
  const about = [lab, claim, scene, client].filter((part) => part !== undefined).join(' · ');
  return `${proven ? '✓' : '✗'} ${about}\n    ${sentence[language]}\n${proven || !history ? '' : `    ${history}\n`}`;
}
