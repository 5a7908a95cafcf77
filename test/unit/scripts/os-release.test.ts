import assert from 'node:assert/strict';
import { isDebianLike, parseOsRelease } from '../../../scripts/setup/os-release.ts';

const debian = `PRETTY_NAME="Debian GNU/Linux 12 (bookworm)"
NAME="Debian GNU/Linux"
VERSION_ID="12"
ID=debian
`;
const mint = `NAME="Linux Mint"
ID=linuxmint
ID_LIKE="ubuntu debian"
`;
const ubuntu = `NAME="Ubuntu"
ID=ubuntu
ID_LIKE=debian
`;
const fedora = `NAME="Fedora Linux"
ID=fedora
VERSION_ID=43
`;
const rocky = `ID="rocky"
ID_LIKE="rhel centos fedora"
`;

describe('the os-release parser', () => {
  it('reads quoted and unquoted values', () => {
    assert.deepEqual(parseOsRelease(debian), { id: 'debian', like: [] });
    assert.deepEqual(parseOsRelease(mint), { id: 'linuxmint', like: ['ubuntu', 'debian'] });
    assert.deepEqual(parseOsRelease(rocky), { id: 'rocky', like: ['rhel', 'centos', 'fedora'] });
    assert.deepEqual(parseOsRelease(''), { id: '', like: [] });
  });

  it('identifies Debian-based distributions', () => {
    for (const release of [debian, ubuntu, mint]) assert.equal(isDebianLike(parseOsRelease(release)), true);
    for (const release of [fedora, rocky, '']) assert.equal(isDebianLike(parseOsRelease(release)), false);
  });
});
