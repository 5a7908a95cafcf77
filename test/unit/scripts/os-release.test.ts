import assert from 'node:assert/strict';
import { isDebianLike } from '../../../scripts/setup/os-release.ts';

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
  it('identifies Debian-based distributions', () => {
    for (const release of [debian, ubuntu, mint]) assert.equal(isDebianLike(release), true);
    for (const release of [fedora, rocky, '']) assert.equal(isDebianLike(release), false);
  });
});
