/** Tests the cases where Podman's API differs from Docker's. The stubbed responses come from Podman 4.3.1. */
import assert from 'node:assert/strict';
import { killContainer } from '../../../../src/servers/runtimes/containers/container-instance.ts';
import { DockerApi, engineName } from '../../../../src/servers/runtimes/containers/docker-api.ts';
import { canPull } from '../../../../src/servers/runtimes/containers/pull-image.ts';
import { withoutPorts } from '../../../../src/servers/runtimes/containers/testcontainers.ts';
import { type FakeEngine, fakeEngine } from '../../../contract/support/fake-engine.ts';

describe('Podman @posix', () => {
  let fake: FakeEngine;
  let engine: DockerApi;
  before(async () => {
    const manifest = (image: string): string => `/v4.0.0/libpod/manifests/${image}/json`;
    fake = await fakeEngine((response) => response.end(), {
      '/version': [
        200,
        { Platform: { Name: 'linux/amd64/debian-12' }, Components: [{ Name: 'Podman Engine' }], Version: '4.3.1' },
      ],
      [manifest('docker.io/redis:8.4')]: [200, {}],
      [manifest('docker.io/hashicorp/consul:1.21')]: [200, {}],
      [manifest('localhost:5000/redis')]: [
        404,
        { message: 'Treating single images as manifest lists is not implemented' },
      ],
      '/containers/exited/kill?signal=KILL': [
        500,
        { message: 'can only kill running containers. 87ee is in state exited' },
      ],
      '/containers/broken/kill?signal=KILL': [500, { message: 'permission denied' }],
    });
    engine = new DockerApi(fake.address);
  });
  after(() => fake.close());

  it('can pull the images whose manifests it can read', async () => {
    for (const image of ['redis:8.4', 'hashicorp/consul:1.21', 'localhost:5000/redis']) {
      assert.equal(await canPull(engine, image, 30_000), true, image);
    }
    assert.equal(await canPull(engine, 'missing:1', 30_000), false);
  });

  it('can be asked to kill a container that has already exited', async () => {
    assert.equal(await killContainer(engine, 'exited'), false);
    await assert.rejects(killContainer(engine, 'broken'), /permission denied/);
  });

  it('is not expected to publish ports that an image only exposes', () => {
    const published = { '8500/tcp': [{ HostIp: '127.0.0.1', HostPort: '40401' }] };
    const HostConfig = { PortBindings: { '8300/tcp': null, ...published } };
    const details = withoutPorts({ HostConfig, NetworkSettings: { Ports: published } });
    assert.ok(!('8300/tcp' in details.HostConfig.PortBindings));
  });

  it('is reported by its name', async () => {
    assert.equal(await engineName(engine), 'Podman 4.3.1');
  });
});
