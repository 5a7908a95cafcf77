/** Turns each recorded request into a step: it links its values to earlier responses, and decides whose it is. */
import { isCredential } from '../../../common/redaction/http-credentials.ts';
import { savedVariable, toTemplate } from '../init/requests/request.ts';
import { endpointOf } from '../service-file/endpoints.ts';
import { codeName, IssuedValues, isUnique, type Source } from './issued-values.ts';
import { type Exchange, guest, type Link, type RecordedStep } from './recorded-step.ts';
import { type Field, fieldsOf, mapFields } from './request-values.ts';

/** The fields that name an account in a login, the most specific first. */
const accountFields = [
  /^(user_?name|login(_?name)?|account|user)$/i,
  /^e-?mail$/i,
  /^(mobile|(tele)?phone)/i,
  /name$/i,
];
const userField = /^(x-)?(user|customer|member|buyer|player)([_-]?(id|name))?$|^uid$/i;
const loginPath = /log.?in(?![a-z])|sign.?(on|up)|regist/i;
/** 'Sign in' is also a daily check-in, and a user who has logged in can create a token. */
const possibleLoginPath = /sign.?in|auth|session|token/i;

export class Recording {
  /** The requests, in order. */
  readonly steps: RecordedStep[] = [];
  readonly #issued = new IssuedValues();
  readonly #links: Link[] = [];
  /** The values that a client has sent on its own. A response that repeats one does not issue it. */
  readonly #typed = new Set<string>();
  /** The login at which each credential was last issued or presented. */
  readonly #logins = new Map<string, RecordedStep>();
  readonly #requestIds = new Set<string>();
  readonly #names = new Map<string, string>();
  readonly #redisReads = new Map<string, RecordedStep>();

  /** The users whose requests have succeeded. */
  get users(): string[] {
    return [
      ...new Set(this.steps.flatMap(({ user, exchange }) => (exchange.succeeded() && user !== guest ? user : []))),
    ];
  }

  /** Returns the steps that register and log in a user. */
  loginOf(user: string): RecordedStep[] {
    const all = this.steps.filter((step) => step.isLogin && step.user === user && step.exchange.succeeded());
    // A wrong password can look like a success, but issues nothing.
    const ranked = [...all.filter((step) => this.#links.some(({ source }) => source === step)), ...all];
    return all.filter((step) => step === ranked.find(({ endpoint }) => endpoint === step.endpoint));
  }

  add(exchange: Exchange): RecordedStep {
    const fields = fieldsOf(exchange.request);
    const endpoint = endpointOf(exchange.request);
    const presented = fields.flatMap((field) => {
      const source = isSession(field) && !this.#typed.has(field.value) && this.#issued.ofUnique(field);
      return source ? { value: field.value, login: this.#logins.get(field.value) ?? source.step } : [];
    });
    const known = presented
      .map(({ login }) => login)
      .filter(({ user }) => user !== guest)
      .sort((a, b) => b.position - a.position)[0];
    const account = accountIn(fields, endpoint, known !== undefined);
    const user = account ? this.#nameOf(account) : (known?.user ?? this.#claimedUser(fields));
    const uses = new Set<Link>();
    const request = mapFields(exchange.request, (field) => {
      const source = this.#sourceOf(field, exchange, user);
      if (!source) return this.#perRun(field);
      const link = this.#linkTo(source, field);
      uses.add(link);
      return savedVariable(link.variable);
    });
    for (const { name, value } of fieldsOf(request)) this.#typed.add(isUnique(value) ? value : `${name}=${value}`);
    const position = this.steps.length;
    const step = {
      position,
      exchange,
      step: request,
      endpoint: endpointOf(request),
      uses: [...uses],
      user,
      isLogin: !!account,
    };
    if (account && exchange.succeeded()) for (const { value } of presented) this.#logins.set(value, step);
    this.steps.push(step);
    this.#issued.add(step);
    return step;
  }

  #sourceOf(field: Field, exchange: Exchange, user: string): Source | undefined {
    const { name, value } = field;
    if (value === '' || this.#typed.has(value) || this.#requestIds.has(value)) return undefined;
    // A name such as 'id' or 'code' means something else in every request.
    const isRepeated = !/^ids?$/i.test(name) && field.place !== 'path' && this.#typed.has(`${name}=${value}`);
    return (
      this.#issued.ofUnique(field) ??
      this.#storedCode(field) ??
      (isRepeated ? undefined : this.#issued.ofShort(field, exchange, user))
    );
  }

  /** A service may remember a request's ID in memory, and would then take the next run for a repeat. */
  #perRun({ name, value, place }: Field): string | undefined {
    const isRequestId =
      /idempoten/i.test(name) || (place !== 'header' && /request.?id|client.?session|nonce/i.test(name));
    if (isRequestId && /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/.test(value)) this.#requestIds.add(value);
    return this.#requestIds.has(value) ? value.slice(0, -12) + savedVariable('run') : undefined;
  }

  /** A captcha or a text message never appears in a response, so a step reads it from Redis. */
  #storedCode({ name, value }: Field): Source | undefined {
    const isCode = (one: { value: string }): boolean => [value, JSON.stringify(value)].includes(one.value);
    const request = codeName.test(name)
      ? this.steps.findLast(({ exchange }) => exchange.stored.some(isCode))
      : undefined;
    const stored = request?.exchange.stored.find(isCode);
    if (!request || !stored) return undefined;
    const id = `${request.position} ${stored.key}`;
    const known = this.#redisReads.get(id);
    if (known) return { step: known, selector: '$', name };
    const uses: Link[] = [];
    const key = stored.key.replace(/[^:]+/g, (part) => {
      const source = this.#typed.has(part)
        ? undefined
        : this.#issued.ofUnique({ name: '', value: part, place: 'header' });
      if (source) uses.push(this.#linkTo(source, { name: '', value: part, place: 'text' }));
      return source ? savedVariable(uses.at(-1)?.variable ?? '') : part;
    });
    // A link without a variable only makes the request run first.
    if (!uses.some(({ source }) => source === request))
      uses.push({ variable: '', source: request, selector: '', isSession: false });
    const exchange = { ...request.exchange, changed: [], inserted: [], stored: [] };
    const step = { redis: ['GET', toTemplate(key)], ...(stored.db > 0 && { db: stored.db }) };
    const read = { ...request, exchange, step, endpoint: `the ${name} in Redis`, uses, isLogin: false };
    this.#redisReads.set(id, read);
    return { step: read, selector: '$', name };
  }

  #linkTo({ step, selector, name }: Source, field: Field): Link {
    // A scenario logs in only once.
    const isAlike = (one: RecordedStep): boolean =>
      one.isLogin && one.user === step.user && one.endpoint === step.endpoint;
    const source = (step.isLogin && this.#links.find((one) => isAlike(one.source))?.source) || step;
    const known = this.#links.find((one) => one.source === source && one.selector === selector);
    if (known) return known;
    const label =
      field.place === 'path' && /^(data|ids?|)$/i.test(name)
        ? `${field.name.replace(/s$/, '')}Id`
        : ([name, field.name].find((one) => !/^(data|result|ids?|)$/i.test(one)) ??
          (isSession(field) ? 'token' : 'id'));
    const base = `${source.user}_${label.replace(/\W+/g, '_')}`;
    let variable = base;
    for (let n = 2; this.#links.some((one) => one.variable === variable); n++) variable = `${base}${n}`;
    const link = { variable, source, selector, isSession: isSession(field) };
    this.#links.push(link);
    return link;
  }

  /** Without a login, a fixed credential or a field such as 'customer' identifies the user. */
  #claimedUser(fields: readonly Field[]): string {
    const header = fields.find(
      ({ name, value, place }) =>
        place === 'header' && (userField.test(name) || (isCredential(name, value) && !/[cx]srf/i.test(name))),
    );
    const field = header ?? fields.find(({ name, place }) => place !== 'path' && userField.test(name));
    return field?.value ? this.#nameOf(field) : guest;
  }

  /** A credential, an address or a phone number must not become a name. */
  #nameOf({ name: field, value }: Field): string {
    const word = isCredential(field, value) ? undefined : /^[a-z][\w-]{0,19}(?=@|$)/i.exec(value)?.[0];
    let name = this.#names.get(value);
    const isFree = (one: string): boolean => one !== guest && ![...this.#names.values()].includes(one);
    if (word && isFree(word)) name ??= word;
    for (let n = 1; !name; n++) if (isFree(`user${n}`)) name = `user${n}`;
    this.#names.set(value, name);
    return name;
  }
}

const isSession = ({ name, value, place }: Field): boolean =>
  place === 'cookie' || (place === 'header' && !/match$|idempoten/i.test(name)) || isCredential(name, value);

/** Returns the field that names the account, if the request registers or logs in a user. */
function accountIn(fields: readonly Field[], endpoint: string, hasUser: boolean): Field | undefined {
  const hasPassword = fields.some(({ name }) => /passw|pwd/i.test(name));
  const isLogin =
    loginPath.test(endpoint) || (possibleLoginPath.test(endpoint) ? hasPassword || !hasUser : hasPassword && !hasUser);
  if (!isLogin || (endpoint.startsWith('GET ') && !hasPassword && !/log.?in/i.test(endpoint))) return undefined;
  const own = fields.filter(({ place, value }) => value && (place === 'json' || place === 'text'));
  return accountFields.map((pattern) => own.find(({ name }) => pattern.test(name))).find(Boolean);
}
