/**
 * Downloads one JAR file and prints either 'ok' or the error. DNS is stubbed to resolve every host name to 127.0.0.1,
 * so that requests reach the test servers.
 */
import dns from 'node:dns';
import { inspect } from 'node:util';
import { bypassProxyForLoopback, setEditorProxy } from '../../../src/common/platform/downloads/http-proxy.ts';
import { fetchJars } from '../../../src/common/platform/downloads/maven.ts';

const { lookup } = dns;
Object.assign(dns, { lookup: (_: string, ...rest: unknown[]) => Reflect.apply(lookup, dns, ['127.0.0.1', ...rest]) });

const { JAR = 'a.jar', DIGEST = '', EDITOR_PROXY, LAB_SERVER } = process.env;
const cancel = new AbortController();
process.once('SIGINT', () => cancel.abort(new Error('cancelled')));
if (EDITOR_PROXY) setEditorProxy({ url: EDITOR_PROXY, bypass: [] });
if (LAB_SERVER) bypassProxyForLoopback();
const request = LAB_SERVER
  ? fetch(LAB_SERVER).then((response) => response.text())
  : fetchJars({ [JAR]: DIGEST }, '.', cancel.signal);
console.log(await request.then(() => 'ok', inspect));
