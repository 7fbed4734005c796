// Many databases that one app serves, and the database of a job.

import { DAY, milliseconds } from "./duration.js";
import { invalid, rejectUnknown } from "./errors.js";

export const MAIN = "main";
const URL_PARTS = /^([\w+:]+:\/\/(?:[^/]*@)?)[^?]*\??(.*)$/s;
const ADDRESS = /^(host|hostaddr|port|dbname|database)=/;

/**
 * The databases that an app serves beside its own, for {@link AppOptions.fleet}. Give either `file`
 * or `query`. What you leave out comes from the program's settings, so pass `{}` if its
 * configuration file lists the databases.
 * @category Apps and workers
 */
export interface Fleet {
  /** The path of a file that lists the databases, with a name and a URL on each line. */
  file?: string | undefined;

  /**
   * A query on the main database that lists the others. It returns the column `name`, and either
   * `url` or some of `host`, `port` and `dbname`. The word `citus` instead of a query lists the
   * nodes of a Citus cluster.
   */
  query?: string | undefined;

  /**
   * How many connections the engines of all processes together open to one server. Your own
   * connections come on top.
   * @defaultValue 60
   */
  connections?: number | undefined;

  /**
   * How long an idle database keeps its connections, in milliseconds, up to a day.
   * @defaultValue 30,000
   */
  sleepAfterMs?: number | undefined;
}

/**
 * The database that has a job. In a {@link Fleet}, a handler chooses its connection by it.
 * @category Handlers
 */
export interface Database {
  /** The database's name in the fleet. The app's own database is `main`. */
  readonly name: string;

  /** The database's connection string. It is not enumerable, because it may contain a password. */
  readonly url: string;

  /** The host of the database's server, or null for the main database. */
  readonly host: string | null;

  /** The port of the database's server, or null for the main database. */
  readonly port: number | null;

  /** The database's name on its server, or null for the main database. */
  readonly dbname: string | null;
}

export type DatabaseFields =
  | { name: typeof MAIN }
  | { name: string; url: string | null; host: string; port: number; dbname: string };

export function fleetVariables(): string[] {
  return Object.keys(process.env).filter((name) => name.startsWith("POSTRIDER_FLEET"));
}

export function fleetOfEnvironment(): Fleet | undefined {
  return fleetVariables().some((name) => process.env[name]) ? {} : undefined;
}

export function checkFleet(fleet: Fleet): void {
  if (typeof fleet !== "object") throw invalid("fleet", 'must be like { file: "fleet.txt" }');
  const { file, query, connections, sleepAfterMs, ...rest } = fleet;
  rejectUnknown(rest);
  if (file && query) throw invalid("fleet", "takes a file or a query, not both");
  if (file === "" || query === "") throw invalid("fleet", "its file or query is empty");
}

/** Returns the variables to change for the program. Undefined removes one. */
export function variablesOf(fleet: Fleet | undefined): NodeJS.ProcessEnv {
  if (!fleet) return Object.fromEntries(fleetVariables().map((name) => [name, undefined]));
  const { file, query, connections, sleepAfterMs } = fleet;
  const variables: NodeJS.ProcessEnv =
    file || query ? { POSTRIDER_FLEET: file, POSTRIDER_FLEET_QUERY: query } : {};
  if (connections !== undefined) variables.POSTRIDER_FLEET_CONNECTIONS = `${connections}`;
  if (sleepAfterMs !== undefined) {
    const idleMs = milliseconds("sleepAfterMs", sleepAfterMs, 0, DAY);
    variables.POSTRIDER_FLEET_SLEEP_AFTER = `${idleMs}ms`;
  }
  return variables;
}

export function toDatabase(fields: DatabaseFields | undefined, mainUrl: string): Database {
  const hidden = (database: Database) =>
    Object.defineProperty(database, "url", { enumerable: false });
  if (!fields || !("host" in fields)) {
    return hidden({ name: MAIN, url: mainUrl, host: null, port: null, dbname: null });
  }
  const { name, url, host, port, dbname } = fields;
  return hidden({ name, url: url ?? urlAt(mainUrl, host, port, dbname), host, port, dbname });
}

/** Returns a connection string with the login and settings of `main`, and another address. */
export function urlAt(main: string, host: string, port: number, dbname: string): string {
  const [, login, query = ""] = URL_PARTS.exec(main || "postgresql://") ?? [];
  if (!login) {
    const quoted = (text: string) => `'${text.replace(/['\\]/g, "\\$&")}'`;
    return `${main} hostaddr='' host=${quoted(host)} port=${port} dbname=${quoted(dbname)}`;
  }
  const server = host.includes(":") && !host.includes("/") ? `[${host}]` : encodeURIComponent(host);
  const kept = query.split("&").filter((each) => each && !ADDRESS.test(each));
  const settings = kept.length > 0 ? `?${kept.join("&")}` : "";
  return `${login}${server}:${port}/${encodeURIComponent(dbname)}${settings}`;
}

/**
 * Makes an expression fail its transaction outside the database that `input` names, because a job
 * there can have the same id and token.
 */
export function onlyInDatabase(schema: string, expression: string): string {
  return `case when case input ->> 'database'
      when '${MAIN}' then not exists (select from ${schema}.fleet_join)
        or exists (select from ${schema}.fleet_process p where p.expires_at > now())
      else exists (select from ${schema}.fleet_join j where j.name = input ->> 'database') end
    then ${expression}
    else (select true from ${schema}.refuse('PR002', 'connection',
      'connection: leads to another database than ' || (input ->> 'database') || ', which has the job',
      'Choose the connection by the \`database\` of the job, delivery or batch.')) end`;
}
