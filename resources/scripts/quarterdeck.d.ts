// SPDX-License-Identifier: GPL-3.0-or-later
// Typings for the scripting API, which console/scripting/host/prelude.js defines.
// See docs/reference/scripts.md. Do not edit the generated part at the end of this file.
/// <reference lib="es2022" />

// --- Global functions ---------------------------------------------------------------------------

/** The command-line arguments after the script's file name. */
declare const args: string[];
/** The cluster that the script is connected to. */
declare const cluster: Cluster;
/** Aliases of `print`. */
declare const console: Readonly<Record<"log" | "info" | "debug" | "warn" | "error", typeof print>>;

/** Prints the values on one line, and objects as JSON. On a terminal, a long object gets a line for each field. */
declare function print(...values: unknown[]): void;
/** Prints aligned columns; by default, all fields of the first row. */
declare function table(rows: readonly object[] | {items: readonly object[]}, columns?: readonly string[]): void;
/** Shows a notification in the console; `qdctl` prints it to stderr. */
declare function alert(text: unknown): void;
/** Blocks the script, including its tasks and callbacks. */
declare function sleep(milliseconds: number): void;
/** Returns a promise that resolves after the given time: `await delay(500)`. */
declare function delay(milliseconds: number): Promise<void>;
/** Like the next form, for an async condition; it does not block. */
declare function waitUntil<T>(condition: () => Promise<T>, seconds?: number, what?: string): Promise<Truthy<T>>;
/** Polls until `condition` returns a truthy value and returns it; throws after `seconds` (30). */
declare function waitUntil<T>(condition: () => T, seconds?: number, what?: string): Truthy<T>;
/** Starts a generator function as a task, in which `yield` waits for a promise. */
declare function task<T>(body: () => Generator<unknown, T, any>): Promise<T>;
/** Ends the script immediately with a status from 0 (the default) to 255. */
declare function exit(status?: number): never;
/** Formats a time as ISO 8601 in UTC, or as "-" if it is not set. */
declare function formatTime(time: Time | Date): string;
/** Adds an action to the console's Tools menu and palette, if the script is an enabled extension. */
declare function registerAction(action: ExtensionAction): void;
/** Starts to evaluate an alert rule. The script then runs until it is stopped. */
declare function registerAlert<Source extends AlertSource>(rule: AlertRule<Source>): void;
/** Adds a table to the console's Tools menu and palette, if the script is an enabled extension. */
declare function registerView(view: ExtensionView): void;

// --- Environment, files and network -------------------------------------------------------------

/** Environment variables. Each needs --allow-env. */
declare const env: Environment;
/** Local files, with --allow-read or --allow-write. Calls block. */
declare const files: Files;
/** Sends an HTTP request; needs --allow-net. It times out after 30 s, unless `signal` has a timeout. */
declare function fetch(input: string | URL | Request, init?: RequestInit): Promise<Response>;

interface Environment {
    /** Returns a variable, or undefined if it is not set. */
    get(name: string): string | undefined;
}

interface Files {
    /** Reads a file as UTF-8. */
    readText(path: string): string;
    /** Reads a file as bytes. */
    readBytes(path: string): Uint8Array;
    /** Creates or atomically replaces a file. */
    writeText(path: string, text: string): void;
    /** Creates or atomically replaces a file with bytes. */
    writeBytes(path: string, bytes: Bytes): void;
    /** Appends to a file. */
    appendText(path: string, text: string): void;
    /** Returns a directory's entries, sorted by name. Links in it are not followed. */
    list(directory: string): FileEntry[];
    /** Returns a file's type, size and time. */
    stat(path: string): FileEntry;
    /** Returns whether a path exists. */
    exists(path: string): boolean;
    /** Creates a directory unless it exists. Its parent must exist. */
    makeDirectory(path: string): void;
    /** Removes a file, a link or an empty directory. */
    remove(path: string): void;
}

interface FileEntry {
    name: string;
    isDirectory: boolean;
    isFile: boolean;
    isSymbolicLink: boolean;
    size: number;
    modified: Time;
}

type Bytes = ArrayBuffer | ArrayBufferView;
type NamedStrings = Record<string, string> | Iterable<readonly string[]>;

interface RequestInit {
    method?: string;
    headers?: NamedStrings;
    body?: string | Bytes | URLSearchParams | null;
    redirect?: "follow" | "manual" | "error";
    signal?: AbortSignal;
}

interface HttpMessage {
    readonly headers: Headers;
    text(): Promise<string>;
    json(): Promise<any>;
    bytes(): Promise<Uint8Array>;
    arrayBuffer(): Promise<ArrayBuffer>;
    clone(): this;
}

interface Request extends HttpMessage {
    readonly url: string;
    readonly method: string;
    readonly signal: AbortSignal;
}

interface Response extends HttpMessage {
    /** Whether the status is from 200 to 299. */
    readonly ok: boolean;
    readonly status: number;
    readonly statusText: string;
    readonly url: string;
    readonly redirected: boolean;
}

interface Headers extends Iterable<[string, string]> {
    get(name: string): string | null;
    has(name: string): boolean;
    set(name: string, value: string): void;
    append(name: string, value: string): void;
    delete(name: string): void;
    keys(): IterableIterator<string>;
    values(): IterableIterator<string>;
    entries(): IterableIterator<[string, string]>;
    forEach(visit: (value: string, name: string) => void): void;
}

interface URLSearchParams extends Headers {
    readonly size: number;
    getAll(name: string): string[];
    sort(): void;
}

interface URL {
    href: string;
    readonly origin: string;
    protocol: string;
    username: string;
    password: string;
    host: string;
    hostname: string;
    port: string;
    pathname: string;
    search: string;
    readonly searchParams: URLSearchParams;
    hash: string;
}

interface AbortSignal {
    readonly aborted: boolean;
    readonly reason: any;
    onabort: (() => void) | null;
    addEventListener(type: "abort", listener: () => void, options?: object): void;
    removeEventListener(type: "abort", listener: () => void): void;
    throwIfAborted(): void;
}

declare const Request: {new(input: string | URL | Request, init?: RequestInit): Request};
declare const Response: {
    new(body?: RequestInit["body"], init?: {status?: number, statusText?: string, headers?: NamedStrings}): Response};
declare const Headers: {new(init?: NamedStrings): Headers};
declare const URLSearchParams: {new(init?: string | NamedStrings): URLSearchParams};
declare const URL: {
    new(url: string | URL, base?: string | URL): URL,
    parse(url: string, base?: string | URL): URL | null,
    canParse(url: string, base?: string | URL): boolean};
declare const AbortController: {new(): {readonly signal: AbortSignal, abort(reason?: unknown): void}};
declare const AbortSignal: {
    timeout(milliseconds: number): AbortSignal,
    abort(reason?: unknown): AbortSignal,
    any(signals: Iterable<AbortSignal>): AbortSignal};
declare const DOMException: {new(message?: string, name?: string): Error};

// --- Timers and encodings -----------------------------------------------------------------------

/** Calls `run` once, after the given time. */
declare function setTimeout(run: (...values: any[]) => void, milliseconds?: number, ...values: any[]): number;
/** Calls `run` repeatedly. */
declare function setInterval(run: (...values: any[]) => void, milliseconds?: number, ...values: any[]): number;
/** Cancels a timer. */
declare function clearTimeout(id: number | undefined): void;
/** Cancels a repeating timer. */
declare function clearInterval(id: number | undefined): void;
/** Calls `run` when the current code has returned. */
declare function queueMicrotask(run: () => void): void;
/** Returns a deep copy that is not frozen. */
declare function structuredClone<T>(value: T): Writable<T>;
/** Decodes base64 to one character per byte. */
declare function atob(base64: string): string;
/** Encodes Latin-1 text as base64. */
declare function btoa(text: string): string;
declare const TextEncoder: {new(): {encode(text?: string): Uint8Array}};
declare const TextDecoder: {
    new(label?: "utf-8" | "utf8", options?: {fatal?: boolean, ignoreBOM?: boolean}):
        {decode(bytes?: Bytes, options?: {stream?: boolean}): string}};
declare const crypto: {randomUUID(): string, getRandomValues<T extends ArrayBufferView>(array: T): T};

// --- Extensions ---------------------------------------------------------------------------------

interface ExtensionAction {
    /** The text of the menu entry; unique within the script. */
    title: string;
    /** Offers the action only in this workspace, such as "nodes", while a row is selected. */
    workspace?: string;
    /** Must be true for the action to change anything. The console then asks for confirmation. */
    changes?: boolean;
    /** Does the work. It may be a generator function, or return a promise. */
    run: (selection: ActionSelection) => unknown;
}

interface ActionSelection {
    /** The name of the visible workspace. */
    readonly workspace: string;
    /** The selected rows, such as machine IDs in "nodes" and unit names in "units". */
    readonly keys: readonly string[];
}

/** The row type of each source of an alert rule. */
interface AlertRows {
    nodes: Node;
    units: Unit;
    pods: KubePod;
    metrics: NodeUsage;
    events: ClusterEvent;
}

/** The rows of a source function have no type. */
type AlertRow<Source> = Source extends keyof AlertRows ? AlertRows[Source] : any;
type AlertSource = keyof AlertRows | (() => readonly any[] | Promise<readonly any[]>);

interface AlertRule<Source extends AlertSource> {
    /** The name of the alert; unique within the script. */
    title: string;
    /** "nodes", "units", "pods", "metrics", "events", or a function that returns rows. */
    source: Source;
    /** The condition. Each row that meets it is one alert. */
    when: (row: AlertRow<Source>) => unknown;
    /** How long the condition must hold before the alert fires; 0 by default. */
    holdSeconds?: number;
    /** "warning" by default. An event's spelling is accepted too. */
    severity?: "warning" | "error" | "Warning" | "Error";
    /** Returns the text of the alert; by default, the row's name. */
    message?: (row: AlertRow<Source>) => string;
    /** The time between reads of "pods", "metrics" or a function; 10 by default. */
    intervalSeconds?: number;
    /** How long an event counts; 300 by default. */
    windowSeconds?: number;
    /** Runs when an alert fires, even if it is silenced. Return false to suppress the notification. */
    onFire?: (alert: RuleAlert) => unknown;
    /** Runs when an alert resolves. Return false to suppress the notification. */
    onResolve?: (alert: RuleAlert) => unknown;
}

interface RuleAlert {
    /** The title of the rule. */
    readonly title: string;
    /** Identifies the row within the rule. */
    readonly id: string;
    readonly severity: "warning" | "error";
    /** The name of the row. */
    readonly subject: string;
    /** The result of the rule's `message`. */
    readonly text: string;
    /** When the condition began to hold, in milliseconds since 1970. */
    readonly since: number;
}

interface ExtensionView {
    /** The name of the view; unique within the script. */
    title: string;
    /** 1 to 12 columns. A numeric column is aligned to the right. */
    columns: readonly (string | { title: string; numeric?: boolean })[];
    /** Returns the rows, of which the first 1,000 are shown. A row may be just its cells. */
    rows: () => ViewRows | Promise<ViewRows>;
    /** The time between refreshes while the view is shown, from 1 to 3,600; 5 by default. */
    intervalSeconds?: number;
}

type ViewRows = readonly (ViewRow | readonly unknown[])[];

interface ViewRow {
    /** One value per column, shown as plain text of at most 200 characters. */
    cells: readonly unknown[];
    /** Identifies the row across refreshes; by default, the first cell. */
    key?: string;
    /** The mark beside the first cell. */
    tone?: "neutral" | "good" | "busy" | "warn" | "bad";
    /** The object that the row opens, such as {kind: "unit", key: "web.service"}. */
    link?: { kind: string; key: string; node?: string };
}

// --- Additions to ECMAScript 2022 ---------------------------------------------------------------

interface Error {
    /** The error code of a failed call, such as "not_found", "denied" or "etcd.100". */
    code?: string;
}

interface ReadonlyArray<T> {
    findLast(test: (item: T, index: number) => unknown): T | undefined;
    findLastIndex(test: (item: T, index: number) => unknown): number;
    toReversed(): T[];
    toSorted(compare?: (a: T, b: T) => number): T[];
    toSpliced(start: number, count?: number, ...items: T[]): T[];
    with(index: number, value: T): T[];
}

interface Array<T> {
    findLast(test: (item: T, index: number) => unknown): T | undefined;
    findLastIndex(test: (item: T, index: number) => unknown): number;
    toReversed(): T[];
    toSorted(compare?: (a: T, b: T) => number): T[];
    toSpliced(start: number, count?: number, ...items: T[]): T[];
    with(index: number, value: T): T[];
}

interface Set<T> {
    union(other: Set<T>): Set<T>;
    intersection(other: Set<T>): Set<T>;
    difference(other: Set<T>): Set<T>;
    symmetricDifference(other: Set<T>): Set<T>;
    isSubsetOf(other: Set<T>): boolean;
    isSupersetOf(other: Set<T>): boolean;
    isDisjointFrom(other: Set<T>): boolean;
}

interface ObjectConstructor {
    groupBy<T>(items: Iterable<T>, keyOf: (item: T, index: number) => string | number): Record<string, T[]>;
}

interface MapConstructor {
    groupBy<Key, T>(items: Iterable<T>, keyOf: (item: T, index: number) => Key): Map<Key, T[]>;
}

interface PromiseConstructor {
    withResolvers<T>(): {promise: Promise<T>, resolve(value: T): void, reject(reason?: unknown): void};
}

interface Uint8ArrayConstructor {
    fromBase64(base64: string): Uint8Array;
}

interface Uint8Array {
    toBase64(): string;
    toHex(): string;
}

// --- Common types -------------------------------------------------------------------------------

/** Milliseconds since 1970-01-01 UTC, or null if the time is not set. */
type Time = number | null;
/** A type without its falsy values. */
type Truthy<T> = Exclude<T, false | 0 | "" | null | undefined>;
/** A type without `readonly`, at any depth. */
type Writable<T> = T extends Date | Function ? T : {-readonly [Field in keyof T]: Writable<T[Field]>};
/** Bytes in a line of a stream: a string if they are UTF-8. */
type TextOrBase64 = string | {base64: string};
/** A reply that is a list. A loop over the reply runs over its `items`. */
type Items<Item> = {items: Item[], warnings: string[]} & Iterable<Item>;
/** A string or a list of strings. */
type Strings = string | readonly string[];

/** A stream or subscription. It keeps the script running until it ends or is stopped. */
interface Stoppable {
    /** Ends the stream or subscription. */
    stop(): void;
}

/** Work that runs beside the script. `await` waits for its end, gives its last line, and throws if it has failed. */
interface Work<Line> extends Stoppable {
    then: Promise<Line & Stoppable>["then"];
    catch: Promise<Line & Stoppable>["catch"];
    finally: Promise<Line & Stoppable>["finally"];
}

/** The options of an action that takes time. */
interface WaitOptions {
    /** Whether to wait for the end, and throw if it fails. True by default, except for units. */
    wait?: boolean;
    /** The seconds to wait; 1,800 by default. The call then throws "deadline", and the work goes on. */
    timeout?: number;
}

/** The fields of a row that may be out of date, as when the cluster has no quorum. */
interface Staleness {
    readonly stale?: boolean;
    readonly staleReason?: string;
    readonly staleSeconds?: number;
}

/** An update of a subscribed collection. */
interface CollectionChange<Row> {
    /** Whether `rows` is a full snapshot that replaces all earlier rows. */
    readonly reset: boolean;
    /** The added and changed rows. */
    readonly rows: readonly Row[];
    /** The keys of the removed rows. */
    readonly removed: readonly string[];
}

// --- Cluster ------------------------------------------------------------------------------------

interface FleetTaskOptions {
    /** How many units of one template change in parallel; 1 by default. */
    atOnce?: number;
    /** Returns the planned `moves` and changes nothing. */
    plan?: boolean;
    /** If false, returns as soon as the task has started. */
    wait?: boolean;
}

interface Consent {
    /** Accepts what no command can undo. Without it, such a call throws "needs_consent". */
    yes?: boolean;
}

interface DrainOptions extends FleetTaskOptions, Consent {
    /** Seconds after which the remaining units stay on the node; no limit by default. */
    deadline?: number;
    /** Also deletes pods without a controller. Without it, such pods make the call fail. */
    force?: boolean;
}

interface RolloutOptions extends FleetTaskOptions {
    /** Seconds between batches. */
    pause?: number;
    /** If false, a failure stops the rollout without rolling back. */
    rollback?: boolean;
    /** The new unit file of a global unit. */
    text?: string;
    /** Updates only this many units, then waits for `promoteRollout` or `rollBack`. */
    canary?: number;
    /** Seconds that an updated unit must stay up before the next batch; 5 by default. */
    minHealthy?: number;
}

interface UsageQuery {
    /** A name or machine ID; by default, the connected node or the pod's node. */
    node?: string;
    /** "node" by default. */
    kind?: "node" | "unit" | "pod" | "container";
    /** The workload's name; "NAMESPACE/NAME" for a pod. */
    name?: string;
    /** A multiple of 10, up to 600. */
    stepSeconds?: number;
    /** From 3600 (the default) to 604800. A long range raises the step. */
    rangeSeconds?: number;
}

/** One step of a usage history, with fields such as `cpuMillicores`; null if there is no sample. */
interface UsageSample extends Readonly<Record<string, number | null>> {
    readonly time: Time;
    readonly cpuMillicores: number | null;
    readonly memoryBytes: number | null;
}

/**
 * The root of the API. Calls block, return frozen objects and throw on failure.
 *
 * `things()` returns an array of handles, and `thing(name)` returns one, or throws "not_found". A handle has the fields
 * of the object as they were when it was read, and its actions. `refresh()` returns a new handle with current fields.
 */
interface Cluster {
    /** One function per control method: `cluster.api.unit.start({name: "a.service"})`. */
    readonly api: Api;
    /** The replicated key-value store. */
    readonly store: Store;
    /** The v3 keys. */
    readonly kv: Kv;
    /** The same calls without blocking: `await cluster.promises.kube.list("pods")`. */
    readonly promises: ClusterPromises;
    /** The lock that limits how many nodes reboot at once. */
    readonly rebootLock: RebootLock;

    /** Returns the cluster's status and its problems. */
    health(): HealthReport;
    /** Waits until health has no error, all nodes are Ready, and every application is Running or Stopped. */
    waitUntilHealthy(options?: HealthyOptions): HealthReport;

    /** Returns all nodes, in no particular order. */
    nodes(): ClusterNode[];
    /** Returns a node by name or ID. */
    node(name: string): ClusterNode;
    /** Returns an application by its name, or by NAMESPACE/NAME. `apps()` returns all. */
    app(name: string): ClusterApp;
    /** Returns the pods of all namespaces, or those that match. */
    pods(query?: {namespace?: string, labelSelector?: string, fieldSelector?: string}): ClusterPod[];
    /** Returns a pod by its name, or by NAMESPACE/NAME. */
    pod(name: string): ClusterPod;
    /** Returns the volumes that are stored on the nodes. */
    volumes(): ClusterVolume[];
    /** Returns a volume by its claim, NAMESPACE/CLAIM, or by its own name. */
    volume(name: string): ClusterVolume;
    /** Returns the backups, oldest first. It is empty if backups are off. */
    backups(): ClusterBackup[];
    /** Returns a backup by its ID. */
    backup(id: string): ClusterBackup;
    /** Backs up the whole cluster, and returns the backup when it has ended. */
    createBackup(): ClusterBackup;
    /** Returns the settings of backups, the last success and the last error. `target` is empty if they are off. */
    backupStatus(): BackupStatus;
    /** Returns what was deleted and can be restored. Role: operator. */
    trash(): ClusterTrashEntry[];
    /** Returns an entry of the trash by its ID or name. Role: operator. */
    trashEntry(name: string): ClusterTrashEntry;
    /** Returns the firing alerts, errors first. Health problems are among them only while a receiver exists. */
    alerts(): ClusterAlert[];
    /** Returns a firing alert by its ID or rule. */
    alert(id: string): ClusterAlert;
    /** Returns the silences that are in effect. `api.alert.addSilence` adds one for alerts that do not fire yet. */
    silences(): ClusterSilence[];
    /** Returns a silence by its ID. */
    silence(id: string): ClusterSilence;

    /** Returns the unit engine of a node, given by name or ID. */
    engine(node: string): UnitEngine;
    /** Returns each node's Raft status. */
    raft(): readonly RaftStatus[];
    /** Returns the alarms that the reachable members report. */
    alarms(): readonly Alarm[];
    /** Returns each node's watcher count and store operation counters. */
    storeStatistics(): readonly StoreStatistics[];
    /** Transfers leadership, by default to the most up-to-date voter; returns the new leader. */
    transferLeadership(name?: string): ClusterNode;
    /** Creates a one-time join token for a node. Role: admin. */
    joinToken(): {token: string, expires: Date};
    /** Makes a learner a voter. Role: admin. */
    promote(name: string): void;
    /** Restarts the agents of the named members, or of all, one at a time. Role: admin. */
    restartMembers(names?: readonly string[], options?: RestartOptions): readonly RestartStep[];
    /** Removes a node permanently; its agent stops its units and exits. Role: admin. */
    removeNode(name: string, options?: Consent): void;

    /** Marks a node, given by name or ID, as unschedulable. */
    cordon(node: string): FleetTask;
    /** Marks a node as schedulable, and cancels its drain. */
    uncordon(node: string): FleetTask;
    /** Cordons a node and moves its units. Waits for the end; throws unless it succeeds. */
    drain(node: string, options?: DrainOptions): FleetTask;
    /** Rolls out a template or global unit. Waits for the end; throws unless it succeeds. */
    rollout(name: string, options?: RolloutOptions): FleetTask;
    /** Continues a rollout beyond its canaries. Waits for the end; throws unless it succeeds. */
    promoteRollout(name: string, options?: {wait?: boolean}): FleetTask;
    /** Returns a rollout's units to their previous version. Waits for the end. */
    rollBack(name: string, options?: {wait?: boolean}): FleetTask;
    /** Returns the cordons, drains, rollouts and rebalances. */
    tasks(): readonly FleetTask[];
    /** Cancels a task by its `id`. */
    cancelTask(id: string): FleetTask;

    /** Returns all cluster units. */
    units(): ClusterUnit[];
    /** Returns a cluster unit by name, with ".service" as the default suffix; throws if there is none. */
    unit(name: string): ClusterUnit;
    /** Submits a unit file and returns the unit. */
    submit(name: string, text: string, options?: SubmitOptions): ClusterUnit;

    /** Returns the last `lines` (10; -1 for all) journal entries of a unit or query, in time order. */
    journal(what?: string | JournalOptions, lines?: number): JournalEntry[];
    /** Follows the journal of a unit or query, starting with the last 10 entries. */
    journal(what: string | JournalOptions, onLine: (line: JournalEntry) => void): Stoppable;
    /** Follows the journal of a unit or query, starting with the last `lines` entries. */
    journal(
        what: string | JournalOptions, lines: number | undefined,
        onLine: (line: JournalEntry) => void): Stoppable;

    /** Subscribes to a collection. The callback receives a snapshot, then each change. */
    on<Name extends keyof Collections>(
        collection: Name, onChange: (change: CollectionChange<Collections[Name]["row"]>) => void,
        parameters?: Collections[Name]["parameters"]): Stoppable;
    /** Calls a control method by name, optionally on another node. `api` is the typed form. */
    call(method: string, request?: object, node?: string): any;
    /** Like `call`, but returns a promise for use in tasks. */
    async(method: string, request?: object, node?: string): Promise<any>;

    /** Returns the containers of all nodes; raises an alert for each node that is missing. */
    containers(): ClusterContainer[];
    /** Returns one container by name, ID or ID prefix; without `node`, searches all nodes. */
    container(name: string, node?: string): ClusterContainer;
    /** Creates and starts a container, pulling its image if necessary. */
    runContainer(request: NonNullable<Parameters<Api["container"]["run"]>[0]>): ClusterContainer;
    /** Returns the images of all nodes; raises an alert for each node that is missing. */
    images(): readonly Image[];
    /** Pulls an image to one node, and returns its names. */
    pullImage(name: string, options?: {node?: string, runtime?: string}): readonly string[];

    /** Distributes a local image archive to every node, and returns the image's names. */
    importImage(path: string, name?: string): readonly string[];

    /** Returns the events of the last seven days, oldest first. */
    events(): readonly ClusterEvent[];
    /** Returns the audit log, oldest first. Role: operator. */
    audit(): readonly AuditRecord[];
    /** Returns each node's current usage; raises an alert for each node that is missing. */
    usage(): readonly NodeUsage[];
    /** Returns the last hour's usage of a node or workload; without a query, of the cluster. */
    usageHistory(query?: UsageQuery): readonly UsageSample[];

    /** Returns the state of Quarterdeck's own updates on all nodes; raises an alert for each node that is missing. */
    updates(): ClusterUpdate[];
    /** Returns the update state of a node, given by name or ID. */
    update(node: string): ClusterUpdate;
    /** Returns the pending updates of each host's packages. */
    hostUpdates(): ClusterHostUpdate[];
    /** Returns the pending packages of a node, given by name or ID. */
    hostUpdate(node: string): ClusterHostUpdate;
    /** Updates the hosts' packages, one node at a time. Waits for the end; throws unless it is complete. Role: admin. */
    updateHosts(options?: WaitOptions & {scope?: "security" | "all"}): ClusterHostRollout;
    /** Returns the current or last update of the hosts' packages. */
    hostRollout(): ClusterHostRollout;
    /** Uploads a release file. With a channel, its rollout starts. */
    publishRelease(path: string, options?: {channel?: string, version?: string, board?: string}): Release;

    /** The Kubernetes API. */
    readonly kube: Kube;
    /** `apps()` returns the applications, also Compose projects and Helm releases. Its members are those of `qdctl app`. */
    readonly apps: Apps;
    /** Deploys Compose projects. */
    readonly compose: Compose;
    /** Deploys Helm charts. */
    readonly helm: Helm;
    /** Changes machines over SSH. */
    readonly provision: Provision;
    /** Tests the cluster end to end. `bundle` names a tar file to write. A failed check does not throw. */
    doctor(request?: {nodes?: string[], all?: boolean, bundle?: string}): DoctorReport;
}

interface DoctorReport {
    status: "skipped" | "passed" | "warning" | "unknown" | "failed";
    nodes: number;
    checkedNodes: number;
    checks: {id: string, status: string, summary: string, passed: number,
        findings: {status: string, node: string, message: string, fix: string}[]}[];
    advice: {message: string, fix: string}[];
    warnings?: string[];
}

// --- Health, nodes and updates ------------------------------------------------------------------

interface HealthReport {
    /** "degraded" with an error, "warning" with only warnings, and "unknown" if a check could not run. */
    readonly status: "healthy" | "warning" | "degraded" | "unknown";
    /** Errors first. Each has a `summary`, a `cause` and a `remedy`. */
    readonly problems: readonly HealthProblem[];
    /** The problems, grouped by their cause. */
    readonly incidents: readonly Incident[];
    /** Risks that are no fault, such as a single voter. They do not affect `status`. */
    readonly advice: readonly HealthProblem[];
    readonly time: Time;
}

interface HealthyOptions {
    /** The seconds to wait; 1,800 by default. The call then throws "deadline", and names what is wrong. */
    timeout?: number;
    /** Also waits until there is no warning. */
    strict?: boolean;
}

/** A node. `state` is "Ready" while it is up. `role` is its role in Raft; a `worker` has no vote. */
interface ClusterNode extends Node, Staleness {
    /** Drains and reboots the node when the quorum allows it, and waits until it is back and uncordoned. Role: admin. */
    reboot(options?: WaitOptions): ClusterNode;
    /** Cancels a pending reboot. */
    cancelReboot(): void;
    /** Cordons the node, and moves its units and pods. Waits for the end; throws unless it succeeds. */
    drain(options?: DrainOptions): FleetTask;
    /** Cordons or uncordons the node. `cordon` is not an action, but the field with the state. */
    setCordoned(cordoned: boolean): FleetTask;
    /** Marks the node as schedulable, and cancels its drain. */
    uncordon(): FleetTask;
    /** Returns what stops, moves or is lost if the node fails now. */
    risks(): {subject: string, effect: "lost" | "stops" | "degrades" | "moves", message: string}[];
    /** Returns the cluster units on the node. */
    units(): ClusterUnit[];
    /** Returns the pods on the node. */
    pods(): ClusterPod[];
    /** Returns the node's unit engine, which also runs commands there. */
    engine(): UnitEngine;
    /** Makes a learner a voter. Role: admin. */
    promote(): void;
    /** Makes a voter a worker. Role: admin. */
    demote(): void;
    /** Removes the node permanently. Role: admin. */
    remove(options?: Consent): void;
    /** Returns the node with its current state. */
    refresh(): ClusterNode;
}

/** The state of Quarterdeck's own updates on one node. */
interface ClusterUpdate extends NodeUpdate {
    /** Checks for an update now. A download continues afterwards. */
    check(): ClusterUpdate;
    /** Changes the node's update.conf. An empty value restores the default. Role: admin. */
    configure(options: {group?: string, server?: string, strategy?: string, windowStart?: string,
        windowLength?: string, lockGroup?: string, rateLimit?: string}): ClusterUpdate;
    /** Selects the version in the other slot, and queues a reboot unless `reboot` is false. Role: admin. */
    rollback(options?: {reboot?: boolean}): ClusterUpdate;
    /** Discards a staged update. `retry` also allows the versions that have failed. */
    reset(options?: {retry?: boolean}): ClusterUpdate;
    /** Returns the current state. */
    refresh(): ClusterUpdate;
}

/** The pending packages of one host. `reboot` says why it needs one, or is empty. See `cluster.updateHosts`. */
interface ClusterHostUpdate extends HostUpdate {
    /** Returns the current state. */
    refresh(): ClusterHostUpdate;
}

/** An update of the hosts' packages. Its `state` is "None" if there has been none. */
interface ClusterHostRollout extends HostRollout {
    /** Tries again on the node at which it has halted. Waits for the end; throws unless it is complete. Role: admin. */
    resume(options?: WaitOptions): ClusterHostRollout;
    /** Ends it. An installation that runs is completed. Role: admin. */
    cancel(): ClusterHostRollout;
    /** Returns the current or last update. */
    refresh(): ClusterHostRollout;
}

/** A firing alert. `severity` is "info", "warning" or "error". */
interface ClusterAlert extends Alert {
    /** Withholds its notifications for `minutes` (120). */
    silence(options?: {minutes?: number, comment?: string}): ClusterSilence;
    /** Returns the alert with its current state; throws "not_found" once it has resolved. */
    refresh(): ClusterAlert;
}

interface ClusterSilence extends AlertSilence {
    /** Ends the silence. */
    remove(): void;
    /** Returns the silence; throws "not_found" once it has ended. */
    refresh(): ClusterSilence;
}

// --- Volumes, backups and the trash -------------------------------------------------------------

/** A volume. `claim` is NAMESPACE/CLAIM, `capacity` is such as "1Gi", and `usedBytes` is -1 until it is measured. */
interface ClusterVolume extends LocalVolume {
    /** Moves it with its pods to `node`, or to one that the scheduler chooses. Waits for the end. */
    move(options?: WaitOptions & {node?: string}): ClusterVolume;
    /** Cancels a requested move. */
    cancel(): void;
    /** Converts it to two copies, or with `undo` to one. Waits for the end. */
    replicate(options?: WaitOptions & {size?: string, undo?: boolean}): ClusterVolume;
    /** Continues with the outdated copy of a replicated volume. Role: admin. */
    acceptLoss(options?: Consent): void;
    /** Moves its fenced copies to the trash, and returns them. Role: admin. */
    prune(): string[];
    /** Returns the backups that have it, oldest first. */
    backups(): ClusterBackup[];
    /** Restores it from the backup `id`, or the newest. `replace` is needed while its node is up. Role: admin. */
    restore(options?: {id?: string, node?: string, replace?: boolean}): BackupResult;
    /** Returns the volume with its current state. */
    refresh(): ClusterVolume;
}

/** A backup. Its `volumes` are NAMESPACE/CLAIM, and `verified` is null until a verification has passed. */
interface ClusterBackup extends Backup {
    /** "partial" is a complete backup of one application. In an "inconsistent" one, a hook has failed. */
    readonly state: "complete" | "partial" | "inconsistent" | "incomplete" | "damaged";
    /** Reads it back and checks it. Waits for the end; throws unless it is intact. */
    verify(): ClusterBackup;
    /** Lists a directory of the volume `name`, or without a name, the volumes. */
    files(options?: {name?: string, path?: string, recursive?: boolean}): BackupFile[];
    /** Restores the volume `name`. `replace` is needed while its node is up. Role: admin. */
    restore(options: {name: string, node?: string, replace?: boolean}): BackupResult;
    /** Restores the missing objects and volumes of the namespace `name`, or a copy of it `as` another. Role: admin. */
    restoreNamespace(options: {name: string, as?: string, application?: string, node?: string}): BackupResult;
    /** Deletes it, and frees its space at the target. Role: admin. */
    remove(options?: Consent): void;
    /** Returns the backup with its current state. */
    refresh(): ClusterBackup;
}

type BackupResult = {message: string, backup?: Backup, objects?: {restored: string[], skipped: string[]}};
type BackupFile = {path: string, type: string, sizeBytes: number, mode: number, uid: number, gid: number, modified: Time};

/** What one deletion has put into the trash. `name` is NAMESPACE/NAME, or that of a namespace or a container. */
interface ClusterTrashEntry extends TrashEntry {
    readonly kind: "namespace" | "application" | "claim" | "objects" | "copy" | "container";
    /** Restores its objects and data. `replace` also replaces what exists again. Role: admin. */
    restore(options?: {replace?: boolean, partial?: boolean}): {name: string, restored: string[], notes: string[]};
    /** Deletes it permanently. Role: admin. */
    remove(options?: Consent): void;
    /** Returns the entry with its current state. */
    refresh(): ClusterTrashEntry;
}

// --- Pods and applications ----------------------------------------------------------------------

/** A pod: a summary, and the `metadata`, `spec` and `status` of its Kubernetes object. */
interface ClusterPod {
    /** NAMESPACE/NAME */
    readonly key: string;
    readonly name: string;
    readonly namespace: string;
    /** Empty until it is scheduled. */
    readonly nodeName: string;
    readonly phase: "Pending" | "Running" | "Succeeded" | "Failed" | "Unknown";
    /** Such as "CrashLoopBackOff" or "Terminating"; empty if there is nothing to report. */
    readonly reason: string;
    readonly ready: boolean;
    /** Of all its containers. */
    readonly restarts: number;
    readonly created: Time;
    readonly labels: KubeStrings;
    readonly metadata: KubeMetadata;
    readonly spec: KubePodSpec;
    readonly status: KubePod["status"];
    /** Returns a container's log as text. */
    logs(options?: Omit<KubeLogOptions, "namespace">): string;
    /** Runs a command in a container, and waits for it. It does not throw for an `exitCode` other than 0. */
    exec(command: readonly string[], options?: {container?: string, input?: string}): CommandResult;
    /** Deletes the pod, without waiting. Its controller creates another. */
    remove(): void;
    /** Returns the pod with its current state. */
    refresh(): ClusterPod;
}

type CommandResult = Readonly<{out: string, err: string, exitCode: number}>;
/** A time in RFC 3339, or "" if it is not set. `Date.parse` gives its milliseconds. */
type TimeText = string;

interface AppSummary {
    /** NAMESPACE/NAME. A Compose project has a namespace of its own name. */
    readonly key: string;
    readonly namespace: string;
    readonly name: string;
    /** Such as "compose", "helm", "form" or "manifests". */
    readonly source: string;
    /** The word that every view shows. All is well if it is "Running". */
    readonly state: "Stopped" | "Running" | "Deploying" | "Maintenance" | "Unknown" | "Degraded" | "Down";
    /** Why it is in that state; empty if it runs. */
    readonly stateCause: string;
    /** The start of the state. */
    readonly since: TimeText;
    /** The deadline of planned work. */
    readonly until: TimeText;
    /** `state` in the form of earlier releases. */
    readonly health: "idle" | "stopped" | "healthy" | "progressing" | "degraded" | "failing";
    readonly cause: string;
    readonly summary: string;
    readonly urls: string[];
    readonly hasNewerImage: boolean;
}

/** An application. A change waits until it is healthy; otherwise the change is rolled back, and throws. */
interface ClusterApp extends AppSummary {
    /** Returns its services, variables, domains, volumes and settings. `reveal` includes the values of secrets. */
    show(options?: {service?: string, reveal?: boolean}): AppDetails;
    /** Returns its pods. */
    pods(): ClusterPod[];
    /** Returns its volumes. */
    volumes(): ClusterVolume[];
    /** Returns the last `tail` lines (100), also of crashed and replaced pods. */
    logs(options?: {service?: string, tail?: number}): AppLogLine[];
    /** Runs a command in a running pod of the service. It does not throw for an `exitCode` other than 0. */
    exec(command: readonly string[], options?: {service?: string, input?: string}): CommandResult;
    /** Runs a command in a new container of a Compose service, as `compose run` does. Throws unless it exits with 0. */
    run(options: OneOffOptions): CommandResult;
    /** Replaces the pods of all services, or of `services`. */
    restart(options?: AppServices): AppReply;
    /** Stops all services, or `services`. */
    stop(options?: AppServices): AppReply;
    /** Starts what has been stopped. */
    start(options?: AppServices): AppReply;
    /** Sets the number of a service's replicas. `service` may be left out if there is only one. */
    scale(options: AppWait & {service?: string, replicas: number}): AppReply;
    /** Changes environment variables. */
    env(options: AppVariables): AppReply;
    /** Adds, changes or removes a domain. `service` is NAME, NAME:PORT or PORT. An empty option is removed. */
    domain(options: AppDomainOptions): AppReply;
    /** Lets the application `client` reach this one, or only its `service`. */
    connect(options: AppWait & {client: string, service?: string}): AppReply;
    /** Removes settings, by the IDs in the `settings` of show(), so that the source's values apply again. */
    reset(options: AppWait & {settings: string[]}): AppReply;
    /** Asks the registries for newer images. */
    check(): AppImage[];
    /** Sets whether the cluster looks for newer images by itself. */
    watch(options: {enabled: boolean}): AppReply;
    /** Deploys the newest images, or `image`. With `restore`, it takes a backup, and its rollback restores that. */
    update(options?: AppUpdateOptions): AppReply;
    /** Returns its revisions, newest first. */
    history(): AppRevision[];
    /** Returns to the previous revision, or to `revision`. `restore` also restores its data. */
    rollback(options?: AppWait & {revision?: number, restore?: boolean}): AppReply;
    /** Returns its deployments, crashes and backups, newest first. */
    timeline(): AppPoint[];
    /** Goes back to a point of the timeline; by default only to its version. `plan` only returns the effects. */
    revert(options: AppRevertOptions): AppReverted;
    /** Backs up its volumes, and returns the backup when it has ended. Throws if it has no volumes. */
    backup(): ClusterBackup;
    /** Returns the backups that have one of its volumes, oldest first. It is empty if it has no volumes. */
    backups(): ClusterBackup[];
    /** Restores its volumes from the backup `id`, or from the newest. */
    restore(options?: AppWait & {id?: string}): AppReply;
    /** Writes its database's contents as SQL; needs --allow-write. */
    dump(options: AppDumpOptions): AppReply & {bytes: number};
    /** Loads SQL into a copy of its database, and switches to that; needs --allow-read. `backup` is the point of the timeline with the old data. */
    load(options: AppLoadOptions): AppReply & {backup: string};
    /** Writes its source, settings and secrets into a new directory; needs --allow-write. See `cluster.apps.import`. */
    export(options: {directory: string}): AppReply;
    /** Removes it. `data` is what else goes to the trash; "all" includes a Compose project's directories. Deleting a CSI volume needs `yes`. */
    remove(options?: AppWait & {data?: "keep" | "volumes" | "all", yes?: boolean}): AppReply;
    /** Deploys from a Git repository whenever it changes. */
    follow(options: AppFollowOptions): AppReply;
    /** Stops following Git. */
    unfollow(): AppReply;
    /** Returns the public SSH key with which it reads Git. */
    deploykey(options?: {replace?: boolean}): {key: string, warnings: string[]};
    /** Turns the webhook for pushes on or off. `replace` generates another secret. */
    webhook(options?: {enabled?: boolean, replace?: boolean}): AppWebhook;
    /** Deploys newer images on a schedule. `window` is in minutes; `backup` is on by default. */
    autoupdate(options?: AppAutoUpdateOptions): AppReply;
    /** Runs a command in a service on a schedule. */
    schedule(options: AppScheduleOptions): AppReply;
    /** Removes a task: "git", "update", or the name of a scheduled command. */
    unschedule(options: {task: string}): AppReply;
    /** Returns its tasks. */
    tasks(): AppTask[];
    /** Returns the runs of a task, newest first. */
    runs(options: {task: string}): AppRun[];
    /** Runs a task now. */
    trigger(options: AppWait & {task: string}): AppReply;
    /** Returns the application with its current state. */
    refresh(): ClusterApp;
}

/** The operations of `ClusterApp` by name. Their replies are what `qdctl app --json` prints. */
interface Apps {
    (query?: {namespace?: string}): ClusterApp[];
    /** Returns the applications as `items`. */
    list(request?: {namespace?: string}): Items<ClusterApp>;
    /** Deploys Kubernetes objects as one application, and removes those that it no longer has. */
    deploy(request: DeployRequest & {name: string, objects: object[]}): DeployReply;
    /** Deploys what `export` has written, by default in its own namespace; needs --allow-read. */
    import(request: {directory: string, namespace?: string, replace?: boolean, share?: boolean, plan?: boolean,
        rollBack?: boolean, timeout?: number}): DeployReply;
    /** Returns the applications in the trash. */
    deleted(request?: {namespace?: string}): Items<TrashEntry & {isDeployed: boolean}>;
    /** Restores one from the trash. `replace` gives an application that is deployed again its old data and Secrets. */
    undelete(request: string | AppName & {replace?: boolean}): AppReply;
    show(request: string | AppName & {service?: string, reveal?: boolean}): AppDetails;
    logs(request: string | AppName & {service?: string, tail?: number}): Items<AppLogLine>;
    exec(request: AppName & {service?: string, command: string[], input?: string}): CommandResult;
    restart(request: string | AppName & AppServices): AppReply;
    stop(request: string | AppName & AppServices): AppReply;
    start(request: string | AppName & AppServices): AppReply;
    scale(request: AppName & AppWait & {service?: string, replicas: number}): AppReply;
    env(request: AppName & AppVariables): AppReply;
    domain(request: AppName & AppDomainOptions): AppReply;
    connect(request: AppName & AppWait & {client: string, service?: string}): AppReply;
    reset(request: AppName & AppWait & {settings: string[]}): AppReply;
    check(request: string | AppName): Items<AppImage>;
    watch(request: AppName & {enabled: boolean}): AppReply;
    update(request: string | AppName & AppUpdateOptions): AppReply;
    history(request: string | AppName): Items<AppRevision>;
    rollback(request: string | AppName & AppWait & {revision?: number, restore?: boolean}): AppReply;
    timeline(request: string | AppName): Items<AppPoint>;
    revert(request: AppName & AppRevertOptions): AppReverted;
    /** Backs up its volumes, and returns the backup's `id`. */
    backup(request: string | AppName): AppReply & {id: string};
    /** Newest first. The `volumes` are the names of the application's own claims. */
    backups(request: string | AppName): Items<Backup>;
    restore(request: string | AppName & AppWait & {id?: string}): AppReply;
    dump(request: AppName & AppDumpOptions): AppReply & {bytes: number};
    load(request: AppName & AppLoadOptions): AppReply & {backup: string};
    export(request: AppName & {directory: string}): AppReply;
    remove(request: string | AppName & AppWait & {data?: "keep" | "volumes" | "all", yes?: boolean}): AppReply;
    follow(request: AppName & AppFollowOptions): AppReply;
    unfollow(request: string | AppName): AppReply;
    deploykey(request: string | AppName & {replace?: boolean}): {key: string, warnings: string[]};
    webhook(request: string | AppName & {enabled?: boolean, replace?: boolean}): AppWebhook;
    autoupdate(request: string | AppName & AppAutoUpdateOptions): AppReply;
    schedule(request: AppName & AppScheduleOptions): AppReply;
    unschedule(request: AppName & {task: string}): AppReply;
    tasks(request: string | AppName): Items<AppTask>;
    runs(request: AppName & {task: string}): Items<AppRun>;
    trigger(request: AppName & AppWait & {task: string}): AppReply;
}

interface AppName {
    /** NAMESPACE/NAME, or a name that only one application has. */
    name: string;
}

interface AppWait {
    /** Whether to wait until it is healthy or has rolled back; true by default. */
    wait?: boolean;
    /** In seconds; 600 by default. */
    timeout?: number;
}

type AppChange = AppName & AppWait;
type AppServices = AppWait & {services?: string[]};
type AppVariables = AppWait & {service?: string, set?: Record<string, string>, secrets?: Record<string, string>,
    unset?: string[]};
type AppDomainOptions = AppWait & {host: string, service?: string, options?: Record<string, string>, remove?: boolean};
type AppUpdateOptions = AppServices & {image?: string, backup?: boolean, restore?: boolean,
    upgrade?: boolean, keepMajor?: boolean};
type AppDumpOptions = {file: string, service?: string};
type AppLoadOptions = AppDumpOptions & {inPlace?: boolean, yes?: boolean, backup?: boolean, timeout?: number};
type AppRevertOptions = {point: string, what?: AppWayBack["what"], plan?: boolean, timeout?: number};
type AppFollowOptions = AppWait & {repository: string, ref?: string, path?: string, schedule?: string,
    secrets?: Record<string, string>, secret?: string, fingerprint?: string};
type AppAutoUpdateOptions = {enabled?: boolean, services?: string[], schedule?: string, window?: number,
    backup?: boolean, restore?: boolean};
type AppScheduleOptions = {task: string, schedule: string, command: string[], service?: string, timeout?: number};

interface OneOffOptions {
    service: string;
    /** By default, that of the service. */
    command?: string[];
    entrypoint?: string[];
    /** Each is NAME=VALUE. */
    environment?: string[];
    user?: string;
    workdir?: string;
    /** The command's standard input. */
    input?: string;
    /** If false, a command that fails does not throw. Otherwise the error has `out`, `err` and `exitCode`. */
    check?: boolean;
}

interface AppReply {
    message: string;
    warnings: string[];
    /** Of a change that has recorded one. */
    revision?: number;
    /** The ID of the backup that such a change took first, or "". */
    backup?: string;
    /** After a restore: how to get back the data that it has replaced. */
    undo?: string;
    /** Of a task that has run. */
    output?: string;
    dryRun?: boolean;
}

interface AppDetails extends AppSummary {
    services: AppService[];
    /** The `value` of a secret is empty without `reveal`. */
    variables: {service: string, name: string, value: string, secret: boolean, from: string}[];
    domains: {host: string, url: string, state: string, message: string,
        certificate?: Omit<TlsCertificate, "state"> & {state: string}}[];
    /** `name` is that of the claim. `usedBytes` is -1 until it is measured. */
    volumes: {name: string, capacity: string, usedBytes: number, node: string, copies: number, replication: string,
        state: string, message: string, lastBackup: TimeText}[];
    /** Who can reach each service. */
    reach: {service: string, state: "open" | "isolated" | "internal" | "custom", from: string[], entrances: string[]}[];
    settings: {id: string, value: string}[];
    history: AppRevision[];
    watchesImages: boolean;
    /** The last deployment. */
    deployment?: {state: string, running: boolean, revision: number, message: string, log: string[], time: TimeText};
    git?: ReturnType<Api["app"]["repository"]> & {commit: string};
    warnings: string[];
}

interface AppService extends Pick<AppSummary, "state" | "stateCause" | "since" | "until" | "health"> {
    name: string;
    namespace: string;
    kind: string;
    workload: string;
    selector: string;
    image: string;
    /** Empty unless a check has found one. */
    newerImage: string;
    replicas: number;
    /** How many of the replicas are ready. */
    ready: number;
    status: string;
    stopped: boolean;
    /** Why it can have only one replica, or "". */
    scaleLimit: string;
    /** Whether it looks like a database server, for `app dump` and `app load`. */
    isDatabase: boolean;
    pods: {name: string, node: string, status: string, ready: boolean, restarts: number, containers: string[]}[];
}

interface AppWayBack {
    what: "version" | "both" | "data";
    point: string;
    /** What changes, what is lost, and where the present data goes. */
    effects: string[];
    warning: string;
}

/** With `plan`, it has the fields of AppWayBack in place of a `message`. */
type AppReverted = Partial<AppReply & AppWayBack>;
type AppLogLine = {time: TimeText, pod: string, text: string};
type AppRevision = {revision: number, time: TimeText, note: string, images: string, backup: string,
    state: "" | "rolledback"};
type AppPoint = {id: string, kind: "deployment" | "crash" | "backup" | "drill" | "displaced" | "removal",
    time: TimeText, timeMs: number, title: string, detail: string, isFailure: boolean, revision: number,
    revisionId: string, volumes: string[], ways: AppWayBack[]};
type AppImage = {service: string, container: string, image: string, current: string, latest: string, newer: boolean,
    error: string};
type AppWebhook = {url?: string, secret?: string, message?: string, warnings: string[]};
type AppTask = ReturnType<Api["app"]["tasks"]>["items"][number]["settings"] & {automation: string, state: string,
    message: string, lastRun: TimeText, nextRun: TimeText};
type AppRun = {number: number, state: string, trigger: string, started: TimeText, finished: TimeText, message: string,
    output: string};

interface DeployRequest {
    name?: string;
    /** By default a Compose project's name, and otherwise "default". */
    namespace?: string;
    /** Only returns the changes. */
    plan?: boolean;
    /** If it does not become healthy; true by default. The call throws in either case. */
    rollBack?: boolean;
    /** Backs up its volumes first. */
    backUp?: boolean;
    /** A rollback restores that backup. */
    restoreData?: boolean;
    /** Converts PostgreSQL's data for a new major version. */
    upgrade?: boolean;
    /** Asks the registries whether tags have moved. */
    pull?: boolean;
    /** Consents to routes, shared data and internal networks that a project of 0.5 did not have. */
    acceptChanges?: boolean;
    /** The seconds in which it must become healthy; 600 by default. */
    timeout?: number;
}

interface DeployReply {
    /** NAMESPACE/NAME */
    key: string;
    changes: {object: string, action: "create" | "update" | "replace" | "unchanged" | "delete" | "keep"}[];
    /** The same in terms of services, images, variables and domains. */
    summary: string[];
    revision?: number;
    warnings: string[];
    dryRun?: boolean;
}

type DeployLogin = {registry: string, user: string, password: string};

interface Compose {
    /** Deploys `file`, which may be a directory, or the text `compose`. Omitted domains and logins stay as they are. */
    up(request: DeployRequest & {file?: string, compose?: string, profiles?: string[],
        variables?: Record<string, string | number | boolean>, domains?: {domain: string, service?: string}[],
        options?: {domain?: string, option: string, value: string}[],
        logins?: DeployLogin[]}): DeployReply;
    /** Runs a command in a new container of a deployed project's service. Throws unless it exits with 0. */
    run(request: AppName & OneOffOptions): CommandResult;
}

interface Helm {
    /** Installs or upgrades a release with the helm in PATH. `values` is an object or YAML, and replaces earlier ones. */
    upgrade(request: DeployRequest & {name: string, chart: string, version?: string, values?: object | string,
        logins?: DeployLogin[]}): DeployReply;
}

interface ProvisionRequest extends Consent {
    /** Voters, as [USER@]HOST[:PORT][=ADDRESS]. `upgrade` and `reset` also take the names of nodes. */
    machines?: string[];
    workers?: string[];
    /** Of the new cluster and its profile, or of the node to replace. */
    name?: string;
    /** A directory or an apt repository; by default the machine's sources. */
    packages?: string;
    /** The public key of that repository. */
    keyFile?: string;
    version?: string;
    user?: string;
    /** An SSH jump host. */
    via?: string;
    identityFile?: string;
    sudoPassword?: string;
    acceptNewHostKeys?: boolean;
    minimal?: boolean;
    /** Whether the nodes connect by WireGuard. By default, the checks decide. */
    mesh?: "on" | "off";
    /** Accepts the loss of data, or upgrades a degraded cluster. */
    force?: boolean;
    /** Only logs in and checks the machines. */
    plan?: boolean;
}

type ProvisionReply = {machines: string[], warnings: string[], dryRun?: boolean};

interface Provision {
    /** Creates another cluster, and saves a profile for it. */
    create(request: ProvisionRequest): ProvisionReply;
    /** Adds voters and workers. */
    add(request: ProvisionRequest): ProvisionReply;
    /** Replaces the node `name` with a new machine. */
    replace(request: ProvisionRequest): ProvisionReply;
    /** Upgrades the nodes, one at a time. */
    upgrade(request: ProvisionRequest): ProvisionReply;
    /** Removes nodes and deletes their data. It needs `yes`. */
    reset(request: ProvisionRequest): ProvisionReply;
    /** `backupTarget` is as for `cluster.api.backup.setTarget`. With `holds`, no workload starts. */
    restore(request: ProvisionRequest & {backupTarget: object, backupId?: string, holds?: boolean}): ProvisionReply;
}

/** An object whose methods return promises. Of a method with overloads, the last two are kept. */
type Promised<T> = {readonly [Name in keyof T]: PromisedCall<T[Name]>};
type PromisedCall<T> = T extends {(...values: infer First): infer A, (...values: infer Last): infer B}
    ? ((...values: Last) => Promise<PromisedResult<B>>) &
        (unknown[] extends First ? unknown : (...values: First) => Promise<PromisedResult<A>>)
    : T extends (...values: infer Values) => infer Value ? (...values: Values) => Promise<PromisedResult<Value>> : T;
type PromisedResult<T> = 0 extends 1 & T ? any
    : T extends {refresh(): unknown} | UnitEngine ? Promised<T> & PromisedOverloads<T>
    : T extends {refresh(): unknown}[] ? PromisedResult<T[number]>[]
    : T extends Items<ClusterApp> ? Items<Promised<ClusterApp>> : T;
type PromisedOverloads<T> = T extends ClusterContainer ? {logs(lines?: number): Promise<ContainerOutput>} : unknown;
type ClusterGroup = "api" | "apps" | "compose" | "helm" | "kube" | "kv" | "provision" | "rebootLock" | "store";

type ClusterPromises = {
    readonly api: {readonly [Group in keyof Api]: Promised<Api[Group]>};
    readonly kube: KubePromises & Promised<Kube>;
    readonly kv: Promised<Kv>;
    readonly apps: Promised<Apps> & ((query?: {namespace?: string}) => Promise<Promised<ClusterApp>[]>);
    readonly compose: Promised<Compose>;
    readonly helm: Promised<Helm>;
    readonly provision: Promised<Provision>;
    readonly rebootLock: Promised<RebootLock>;
    readonly store: Promised<Store>;
    journal(what?: string | JournalOptions, lines?: number): Promise<JournalEntry[]>;
} & Promised<Omit<Cluster, ClusterGroup | "async" | "promises">>;

interface KubePromises {
    get<Kind extends string>(kind: Kind, name: string, options?: KubeScope): Promise<KubeOf<Kind>>;
    list<Kind extends string>(kind: Kind, options?: KubeQuery): Promise<readonly KubeOf<Kind>[]>;
    apply(manifest: string | readonly object[], options?: KubeApplyOptions): Promise<readonly KubeObject[]>;
    logs(pod: string, options?: KubeLogOptions): Promise<string>;
}

/** In an entry, a key or value that is not UTF-8 is an object: {base64}. */
interface Kv {
    /** Returns a key's entry, or undefined; with `revision`, as it was then. */
    get(key: string, options?: {revision?: number}): KvEntry | undefined;
    /** Returns all entries with a prefix, at one revision and in the order of their keys. */
    list(prefix?: string, options?: {revision?: number}): readonly KvEntry[];
    /** Sets a key. */
    put(key: string, value: string | number | boolean): void;
}

/** `kind` is any served kind, plural or short name, such as "Pod", "po" or "jobs.batch". */
interface Kube {
    /** Returns one object; throws an error with the code "kube.NotFound" if there is none. */
    get<Kind extends string>(kind: Kind, name: string, options?: KubeScope): KubeOf<Kind>;
    /** Returns the matching objects. */
    list<Kind extends string>(kind: Kind, options?: KubeQuery): readonly KubeOf<Kind>[];
    /** Reports each matching object as added, then each change. */
    watch<Kind extends string>(
        kind: Kind,
        onEvent: (event: {type: "ADDED" | "MODIFIED" | "DELETED", object: KubeOf<Kind>}) => void,
        options?: KubeQuery): Stoppable;
    /** Applies YAML text or a list of objects on the server, in order. */
    apply(manifest: string | readonly object[], options?: KubeApplyOptions): readonly KubeObject[];
    /** Applies one object on the server. */
    apply(manifest: object, options?: KubeApplyOptions): KubeObject;
    /** Creates an object; throws "kube.AlreadyExists" if there is one. */
    create(object: object, options?: KubeScope & {dryRun?: boolean}): KubeObject;
    /** Replaces an object; throws "kube.Conflict" if it has a resourceVersion that is out of date. */
    replace(object: object, options?: KubeScope & {dryRun?: boolean}): KubeObject;
    /** Sends any request to the API, such as an eviction. Returns the JSON or text of the response. */
    request(
        method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE", path: string,
        options?: {body?: unknown, contentType?: string, query?: Record<string, string | number | boolean>}): any;
    /** Deletes an object and its dependents, without waiting until they are gone. */
    remove(kind: string, name: string, options?: KubeScope): void;
    /** Sets the number of replicas, without waiting for them. */
    scale(kind: string, name: string, replicas: number, options?: KubeScope): void;
    /** Changes an object with a patch: by default a merge patch (an object) or a JSON patch (a list). */
    patch<Kind extends string>(kind: Kind, name: string, patch: object, options?: KubePatchOptions): KubeOf<Kind>;
    /** Starts to replace the pods of a Deployment, DaemonSet or StatefulSet. */
    restart(kind: string, name: string, options?: KubeScope): KubeObject;
    /** Returns a Deployment to a revision; by default, to the previous one. */
    rollBack(deployment: string, revision?: number, options?: KubeScope): KubeObject;
    /** Returns a container's log. */
    logs(pod: string, options?: KubeLogOptions): string;
    /** Follows a container's log. The pieces of text need not be whole lines. */
    logs(
        pod: string, options: KubeLogOptions | undefined,
        onOutput: (text: string) => void): Stoppable;
    /** Runs a command in a container and waits for it to exit. */
    exec(
        pod: string, command: readonly string[],
        options?: KubeScope & {container?: string, input?: string}
    ): Readonly<{out: string, err: string, exitCode: number}>;
}

/** The types below name the common fields; any other field is `any`. */
type KubeFields = Readonly<Record<string, any>>;
type KubePart<T> = Readonly<T> & KubeFields;
type KubeStrings = Readonly<Record<string, string>>;
/** The type for a kind, a plural or a short name. */
type KubeOf<Kind> = KubeObject & KubeKinds[Lowercase<Kind & string> & keyof KubeKinds | KubeOther<Kind>];
type KubeOther<Kind> = Lowercase<Kind & string> extends keyof KubeKinds ? never : "";

/** An object of the Kubernetes API in its JSON form. */
interface KubeObject extends KubeFields {
    readonly apiVersion: string;
    readonly kind: string;
    readonly metadata: KubeMetadata;
}

interface KubeMetadata extends KubeFields {
    readonly name: string;
    readonly namespace?: string;
    readonly uid: string;
    readonly resourceVersion: string;
    readonly generation?: number;
    readonly creationTimestamp: string;
    readonly deletionTimestamp?: string;
    readonly labels?: KubeStrings;
    readonly annotations?: KubeStrings;
    readonly finalizers?: string[];
    readonly ownerReferences?: KubeReference[];
}

interface KubeReference extends KubeFields {
    readonly apiVersion?: string;
    readonly kind: string;
    readonly name: string;
    readonly namespace?: string;
    readonly uid?: string;
}

interface KubeCondition extends KubeFields {
    readonly type: string;
    readonly status: "True" | "False" | "Unknown";
    readonly reason?: string;
    readonly message?: string;
    readonly lastTransitionTime?: string;
}

interface KubeSelector extends KubeFields {
    readonly matchLabels?: KubeStrings;
    readonly matchExpressions?: {key: string, operator: string, values?: string[]}[];
}

interface KubeResources extends KubeFields {
    readonly requests?: KubeStrings;
    readonly limits?: KubeStrings;
}

interface KubeContainer extends KubeFields {
    readonly name: string;
    readonly image: string;
    readonly command?: string[];
    readonly args?: string[];
    readonly env?: {name: string, value?: string, valueFrom?: KubeFields}[];
    readonly ports?: KubePart<{containerPort: number, name?: string, protocol?: string}>[];
    readonly resources?: KubeResources;
    readonly volumeMounts?: KubePart<{name: string, mountPath: string, readOnly?: boolean}>[];
}

interface KubeContainerStatus extends KubeFields {
    readonly name: string;
    readonly image: string;
    readonly ready: boolean;
    readonly restartCount: number;
    readonly state: KubeContainerState;
    readonly lastState?: KubeContainerState;
}

interface KubeContainerState extends KubeFields {
    readonly waiting?: {reason?: string, message?: string};
    readonly running?: {startedAt: string};
    readonly terminated?: KubePart<{exitCode: number, reason?: string, message?: string, finishedAt?: string}>;
}

interface KubePodSpec extends KubeFields {
    readonly containers: KubeContainer[];
    readonly initContainers?: KubeContainer[];
    readonly volumes?: KubePart<{name: string}>[];
    readonly nodeName?: string;
    readonly nodeSelector?: KubeStrings;
    readonly serviceAccountName?: string;
    readonly restartPolicy?: "Always" | "OnFailure" | "Never";
}

interface KubePodTemplate extends KubeFields {
    readonly metadata?: Partial<KubeMetadata>;
    readonly spec: KubePodSpec;
}

interface KubeJobSpec extends KubeFields {
    readonly template: KubePodTemplate;
    readonly completions?: number;
    readonly parallelism?: number;
    readonly backoffLimit?: number;
    readonly suspend?: boolean;
}

interface KubePod extends KubeObject {
    readonly status: KubePart<{
        phase: string, reason?: string, message?: string, podIP?: string, hostIP?: string, startTime?: string,
        conditions?: KubeCondition[], containerStatuses?: KubeContainerStatus[],
        initContainerStatuses?: KubeContainerStatus[]}>;
    readonly spec: KubePodSpec;
}

interface KubeWorkload extends KubeObject {
    readonly spec: KubePart<{
        replicas: number, selector: KubeSelector, template: KubePodTemplate, paused?: boolean}>;
    readonly status: KubePart<{
        observedGeneration?: number, replicas?: number, readyReplicas?: number, updatedReplicas?: number,
        availableReplicas?: number, conditions?: KubeCondition[]}>;
}

interface KubeDaemonSet extends KubeObject {
    readonly spec: KubePart<{
        selector: KubeSelector, template: KubePodTemplate}>;
    readonly status: KubePart<{
        observedGeneration?: number, desiredNumberScheduled: number, updatedNumberScheduled?: number,
        numberReady: number, numberAvailable?: number}>;
}

interface KubeJob extends KubeObject {
    readonly status: KubePart<{
        active?: number, succeeded?: number, failed?: number, startTime?: string, completionTime?: string,
        conditions?: KubeCondition[]}>;
    readonly spec: KubeJobSpec;
}

interface KubeCronJob extends KubeObject {
    readonly spec: KubePart<{
        schedule: string, suspend?: boolean, jobTemplate: KubePart<{spec: KubeJobSpec}>}>;
    readonly status: KubePart<{
        active?: KubeReference[], lastScheduleTime?: string, lastSuccessfulTime?: string}>;
}

interface KubeService extends KubeObject {
    readonly spec: KubePart<{
        type: string, clusterIP?: string, selector?: KubeStrings, ports?: KubePart<{name?: string, port: number,
        targetPort?: number | string, nodePort?: number}>[]}>;
    readonly status: KubePart<{
        loadBalancer?: {ingress?: {ip?: string, hostname?: string}[]}}>;
}

interface KubeIngress extends KubeObject {
    readonly spec: KubePart<{
        ingressClassName?: string, tls?: {hosts?: string[], secretName?: string}[], rules?: {host?: string,
        http?: {paths: {path?: string, pathType: string, backend: KubeFields}[]}}[]}>;
}

interface KubeConfigMap extends KubeObject {
    readonly data?: KubeStrings;
    readonly binaryData?: KubeStrings;
}

interface KubeSecret extends KubeObject {
    readonly type: string;
    readonly data?: KubeStrings;
}

interface KubeClaim extends KubeObject {
    readonly spec: KubePart<{
        accessModes: string[], resources: KubeResources, storageClassName?: string, volumeName?: string}>;
    readonly status: KubePart<{
        phase: string, capacity?: KubeStrings}>;
}

interface KubeNode extends KubeObject {
    readonly spec: KubePart<{
        unschedulable?: boolean, taints?: {key: string, value?: string, effect: string}[]}>;
    readonly status: KubePart<{
        capacity: KubeStrings, allocatable: KubeStrings, addresses: {type: string, address: string}[],
        conditions?: KubeCondition[]}>;
}

interface KubeEvent extends KubeObject {
    readonly type: string;
    readonly reason: string;
    readonly message: string;
    readonly count?: number;
    readonly lastTimestamp?: string;
    readonly involvedObject: KubeReference;
}

interface KubeKinds {
    "": KubeObject;
    pod: KubePod; pods: KubePod; po: KubePod;
    deployment: KubeWorkload; deployments: KubeWorkload; deploy: KubeWorkload; statefulset: KubeWorkload;
    statefulsets: KubeWorkload; sts: KubeWorkload; replicaset: KubeWorkload; replicasets: KubeWorkload;
    rs: KubeWorkload;
    daemonset: KubeDaemonSet; daemonsets: KubeDaemonSet; ds: KubeDaemonSet;
    job: KubeJob; jobs: KubeJob;
    cronjob: KubeCronJob; cronjobs: KubeCronJob; cj: KubeCronJob;
    service: KubeService; services: KubeService; svc: KubeService;
    ingress: KubeIngress; ingresses: KubeIngress; ing: KubeIngress;
    configmap: KubeConfigMap; configmaps: KubeConfigMap; cm: KubeConfigMap;
    secret: KubeSecret; secrets: KubeSecret;
    persistentvolumeclaim: KubeClaim; persistentvolumeclaims: KubeClaim; pvc: KubeClaim;
    node: KubeNode; nodes: KubeNode; no: KubeNode;
    event: KubeEvent; events: KubeEvent; ev: KubeEvent;
}

interface KubeScope {
    /** "default" by default. */
    namespace?: string;
}

interface KubeQuery extends KubeScope {
    /** Searches every namespace. */
    allNamespaces?: boolean;
    /** For example, "app=web,tier!=cache". */
    labelSelector?: string;
    /** For example, "spec.nodeName=node-1". */
    fieldSelector?: string;
}

interface KubeApplyOptions extends KubeScope {
    /** Takes over fields that another manager owns. */
    force?: boolean;
    /** Returns the result without storing it. */
    dryRun?: boolean;
}

interface KubePatchOptions extends KubeApplyOptions {
    /** "strategic" merges lists such as `containers` by name. */
    type?: "merge" | "json" | "strategic" | "apply";
    /** For example, "status". */
    subresource?: string;
}

interface KubeLogOptions extends KubeScope {
    /** Required if the pod has several containers. */
    container?: string;
    /** Reads the log of the container's previous run. */
    previous?: boolean;
    /** Starts each line with its time. */
    timestamps?: boolean;
    /** Only this many lines from the end. */
    tailLines?: number;
    /** Only lines that are at most this old. */
    sinceSeconds?: number;
}

/** The options of `cluster.restartMembers`. */
interface RestartOptions {
    /** Returns the steps without restarting anything. */
    plan?: boolean;
    /** The timeout for each member; 60 by default. */
    seconds?: number;
}

/** One member of a rolling restart. */
interface RestartStep {
    readonly nodeId: string;
    readonly name: string;
    /** Whether the member is the leader. */
    readonly leads: boolean;
}

/** The reboot lock. `machine` is a node name or machine ID; by default, the connected node. */
interface RebootLock {
    /** Returns the slots and their holders. */
    get(group?: string): RebootSlots;
    /** Takes a slot and returns its fencing index. */
    lock(machine?: string, group?: string): number;
    /** Releases a slot. */
    unlock(machine?: string, group?: string): RebootSlots;
    /** Sets how many nodes may reboot at once. */
    setMax(max: number, group?: string): RebootSlots;
    /** Takes a slot, waits `delay` seconds and reboots the node. Role: admin. */
    reboot(name: string, delay?: number, group?: string): void;
}

// --- Cluster units ------------------------------------------------------------------------------

/** A snapshot of a cluster unit. Methods that set the desired state wait for the change only with `{wait: true}`. */
interface ClusterUnit extends Unit, Staleness {
    /** Schedules the unit without starting it. */
    load(): ClusterUnit;
    /** Schedules and starts the unit. With `wait`, returns once it is active, and throws if it fails. */
    start(options?: WaitOptions): ClusterUnit;
    /** Stops the unit. */
    stop(options?: WaitOptions): ClusterUnit;
    /** Restarts the unit, or starts it if it is not running. With `wait`, returns once the new run is active. */
    restart(options?: WaitOptions): ClusterUnit;
    /** Stops and unschedules the unit. */
    unload(): ClusterUnit;
    /** Removes the unit from the cluster. */
    destroy(): void;
    /** Returns the unit file. */
    cat(): string;
    /** Returns the unit's state, properties and last journal entries. */
    status(): ReturnType<Api["unit"]["status"]>;
    /** Explains the unit's placement. */
    explain(): Placement;
    /** Returns the unit with its current state. */
    refresh(): ClusterUnit;
    /** Returns the unit's last `lines` (10) journal entries. */
    journal(lines?: number): JournalEntry[];
    /** Follows the unit's journal. */
    journal(onLine: (line: JournalEntry) => void): Stoppable;
}

/** The options of `cluster.submit`. */
interface SubmitOptions {
    /** Replaces the unit file even if the unit is launched. */
    replace?: boolean;
    /** The hash of the version to replace; if empty, the unit must be new. */
    known?: string;
}

// --- Node units ---------------------------------------------------------------------------------

/** The result of a `systemctl` verb: the finished job, or the changes to unit files. */
type UnitActionResult = ReturnType<Api["nodeunit"]["act"]>;

/** One node's units, as `systemctl` sees them. A method that queues a job waits for it. */
interface UnitEngine {
    /** Returns the node's units. */
    units(): readonly NodeUnit[];
    /** Returns the job queue. */
    jobs(): readonly NodeJob[];
    /** Returns a unit's status, with processes and resource usage. */
    status(unit: string): ReturnType<Api["nodeunit"]["status"]>;
    /** Returns the units' dependencies and start times. */
    links(units: readonly string[]): readonly UnitLinks[];
    /** Returns each unit's start time, what it waited for, and the critical path. */
    startup(): Startup;
    /** Returns the shortest dependency path from `default.target` to a unit. */
    why(unit: string): readonly Dependency[];

    /** Starts a unit. */
    start(unit: string): UnitActionResult;
    /** Stops a unit. */
    stop(unit: string): UnitActionResult;
    /** Restarts a unit. */
    restart(unit: string): UnitActionResult;
    /** Tells a unit to reload its configuration. */
    reload(unit: string): UnitActionResult;
    /** Starts a unit and its dependencies, and stops all other units. */
    isolate(unit: string): UnitActionResult;
    /** Creates a snapshot unit that records the active units. */
    snapshot(unit?: string): UnitActionResult;
    /** Clears the failed state of a unit. */
    resetFailed(unit?: string): UnitActionResult;
    /** Creates the symlinks that a unit's [Install] section specifies. */
    enable(unit: string): UnitActionResult;
    /** Removes the symlinks that enable a unit. */
    disable(unit: string): UnitActionResult;
    /** Disables a unit, then enables it. */
    reenable(unit: string): UnitActionResult;
    /** Enables or disables a unit according to the preset files. */
    preset(unit: string): UnitActionResult;
    /** Prevents a unit from being started. */
    mask(unit: string): UnitActionResult;
    /** Reverses `mask`. */
    unmask(unit: string): UnitActionResult;
    /** Discards all edits of a unit. */
    revert(unit: string): UnitActionResult;
    /** Sets the default target. */
    setDefault(unit: string): UnitActionResult;

    /** Cancels a job. */
    cancel(job: string | number): void;
    /** Sends a signal, TERM by default, to a unit's processes or to one of them. */
    kill(unit: string, signal?: string | number, pid?: number): void;
    /** Sets properties such as "MemoryMax=200M"; with `runtime`, only until the next boot. */
    set(unit: string, settings: Strings, runtime?: boolean): void;
    /** Runs a command as a transient unit and waits for it to exit, unless `timer` is set. */
    run(command: readonly string[], options?: RunOptions): RunResult;
    /** Returns the unit file and its drop-ins. */
    files(unit: string): ReturnType<Api["nodeunit"]["files"]>;
    /** Writes the drop-in; with `full`, the whole unit file, which may be new. */
    edit(unit: string, text: string, full?: boolean): UnitText;
    /** Validates an edit without writing it. */
    check(unit: string, text: string, full?: boolean): readonly UnitDiagnostic[];
    /** Reloads the unit files. */
    daemonReload(): void;
    /** Requests a change of the node's power state and does not wait for it. */
    power(verb: "poweroff" | "reboot" | "halt" | "suspend" | "hibernate"): void;
    /** Subscribes to a collection of the node; `unit` filters nodeProcesses and nodeUse. */
    on<Name extends "nodeUnits" | "nodeJobs" | "nodeProcesses" | "nodeUse">(
        collection: Name, onChange: (change: CollectionChange<Collections[Name]["row"]>) => void,
        unit?: string): Stoppable;
}

/** A node's startup timeline, in microseconds. */
interface Startup {
    /** The target that the node booted into. */
    readonly goal: string;
    readonly totalUs: number;
    readonly items: readonly StartupItem[];
}

/** One unit of a startup timeline. */
interface StartupItem {
    readonly unit: string;
    readonly beginUs: number;
    readonly tookUs: number;
    /** The unit that this unit waited for. */
    readonly waitedFor: string;
    /** Whether the unit is on the critical path. */
    readonly critical: boolean;
}

/** A dependency of one unit on another. */
interface Dependency {
    readonly from: string;
    readonly kind: string;
    readonly to: string;
}

/** The options of `UnitEngine.run`. */
interface RunOptions {
    /** The name of the transient unit; generated by default. */
    unit?: string;
    /** Unit file settings, such as "User=nobody". */
    settings?: Strings;
    /** Timer settings, such as "OnCalendar=daily". Only `unit` of the result is then meaningful. */
    timer?: Strings;
}

/** The outcome of a command that ran as a transient unit. */
interface RunResult {
    /** Used only while input is sent. */
    readonly wants: number;
    /** The name of the transient unit. */
    readonly unit: string;
    /** Standard output. */
    readonly out: string;
    /** Standard error. */
    readonly err: string;
    /** The unit's result, such as "success", "exit-code", "signal" or "timeout". */
    readonly result: string;
    /** The exit status or signal number. */
    readonly status: number;
    /** The run time in microseconds. */
    readonly ranUs: number;
    /** The CPU time in microseconds; 0 if unknown. */
    readonly cpuUs: number;
}

// --- Containers ---------------------------------------------------------------------------------

/** A snapshot of a container. A method that changes its state waits and returns a new snapshot. */
interface ClusterContainer extends Container {
    /** Starts a stopped container. */
    start(): ClusterContainer;
    /** Sends SIGTERM, and SIGKILL after `timeoutSeconds` (10). */
    stop(options?: {timeoutSeconds?: number}): ClusterContainer;
    /** Stops the container, then starts it. */
    restart(options?: {timeoutSeconds?: number}): ClusterContainer;
    /** Sends SIGKILL. */
    kill(): ClusterContainer;
    /** Freezes the container's processes. */
    pause(): ClusterContainer;
    /** Resumes a paused container. */
    unpause(): ClusterContainer;
    /** Removes the container; with `force`, even if it is running. */
    remove(options?: {force?: boolean}): void;
    /** Returns the container with its current state. */
    refresh(): ClusterContainer;
    /** Returns the runtime's own description of the container. Role: operator. */
    inspect(): Readonly<Record<string, unknown>>;
    /** Waits until the container exits, and returns its exit status. */
    wait(): number;
    /** Returns the last `lines` of the output; all by default. */
    logs(lines?: number): ContainerOutput;
    /** Follows the output until the container exits. */
    logs(onOutput: (piece: ContainerOutput) => void): Stoppable;
    /** Follows the output, starting with the last `lines`. */
    logs(lines: number, onOutput: (piece: ContainerOutput) => void): Stoppable;
    /** Runs a command in the container and waits for it to exit. */
    exec(command: readonly string[], options?: ExecOptions): ContainerOutput;
}

/** The options of `ClusterContainer.exec`. */
interface ExecOptions {
    /** Variables of the form "NAME=VALUE". */
    environment?: readonly string[];
    /** "USER" or "USER:GROUP", by name or number. */
    user?: string;
    /** The command's standard input. */
    input?: string;
}

/** The output of a container or command, or a piece of it. */
interface ContainerOutput {
    /** Standard output. */
    readonly out: string;
    /** Standard error. */
    readonly err: string;
    /** Present once the process has exited. */
    readonly exitCode?: number;
}

// --- Journal ------------------------------------------------------------------------------------

/** The query fields that also accept a single string. */
type JournalListField = "nodes" | "units" | "identifiers" | "matches" | "fields";

/** A journal query. An entry must match every option that is set. */
interface JournalOptions extends Partial<Omit<JournalQuery, JournalListField | "follow">> {
    /** Node names or IDs; all nodes by default. */
    nodes?: Strings;
    /** Unit names or patterns. */
    units?: Strings;
    /** Syslog identifiers. */
    identifiers?: Strings;
    /** Field matches of the form "FIELD=value". */
    matches?: Strings;
    /** The journal fields to read. */
    fields?: Strings;
    /** A level or range, such as "err" or "4..5". */
    priority?: string | number;
    /** The earliest time, such as "-1h" or "yesterday". */
    since?: string;
    /** The latest time, in the same format as `since`. */
    until?: string;
    /** Adds `fields` to each entry. */
    allFields?: boolean;
}

/** A journal entry as `cluster.journal` returns it. */
interface JournalEntry extends JournalLine {
    /** The raw journal fields; present only with the option `allFields`. */
    readonly fields?: Readonly<Record<string, string>>;
}

// --- Store --------------------------------------------------------------------------------------

/** The replicated key-value store. Reads return a binary value as `{base64: "..."}`. */
interface Store {
    /** Returns the entry of a key or directory; throws "etcd.100" if there is none. */
    get(key?: string, options?: StoreReadOptions): StoreEntry;
    /** Returns the entries in a directory. */
    ls(key?: string, options?: StoreReadOptions): StoreEntry[];
    /** Sets a key, or creates a directory, and returns the entry. */
    set(key: string, value: string | number | boolean, options?: StoreSetOptions): StoreEntry;
    /** Deletes a key or directory and returns the entry. */
    rm(key: string, options?: StoreRemoveOptions): StoreEntry;
    /** Returns the retained events of a key. */
    history(key?: string, options?: {recursive?: boolean}): StoreHistory;
    /** Returns a subtree as a JSON string for `import`. It names Secrets in `omittedSecrets`, unless you ask for them. */
    export(key?: string, options?: {includeSecrets?: boolean}): string;
    /** Writes an export, given as a JSON string or as the parsed object. */
    import(text: string | object, options?: ImportOptions): ImportResult;
    /** Passes each event of a key to the callback. */
    watch(key: string, onEvent: (event: StoreEvent) => void, options?: WatchOptions): Stoppable;
}

/** The options of `Store.get` and `Store.ls`. */
interface StoreReadOptions {
    /** Includes subdirectories. */
    recursive?: boolean;
    /** Performs a quorum read. */
    quorum?: boolean;
}

/** The options that `Store.set` and `Store.rm` share. */
interface StoreWriteOptions {
    /** Operates on a directory. */
    dir?: boolean;
    /** Fails unless the key has this value. */
    prevValue?: string;
    /** Fails unless the key has this `modifiedIndex`. */
    prevIndex?: number;
}

/** The options of `Store.set`. */
interface StoreSetOptions extends StoreWriteOptions {
    /** The time to live in seconds. */
    ttl?: number;
    /** If true, the key must exist; if false, it must not. */
    prevExist?: boolean;
}

/** The options of `Store.rm`. */
interface StoreRemoveOptions extends StoreWriteOptions {
    /** Deletes a directory with its contents. */
    recursive?: boolean;
}

/** The options of `Store.watch`. */
interface WatchOptions {
    /** Includes the keys below `key`. */
    recursive?: boolean;
    /** Starts after this index. */
    after?: number;
}

/** A change to the store. */
interface StoreEvent {
    /** The etcd action, such as "set", "delete", "expire" or "compareAndSwap". */
    readonly action: string;
    readonly entry: StoreEntry;
    /** The entry before the change, if there was one. */
    readonly previous?: StoreEntry;
    readonly index: number;
}

/** The retained events between the indexes `from` and `to`, oldest first. */
interface StoreHistory {
    readonly from: number;
    readonly to: number;
    readonly events: readonly StoreEvent[];
}

/** The options of `Store.import`. */
interface ImportOptions {
    /** The destination key; by default, the key that was exported. */
    to?: string;
    /** Returns the steps without writing anything. */
    plan?: boolean;
}

/** The outcome of `Store.import`. */
interface ImportResult {
    readonly steps: readonly ImportStep[];
    /** The number of keys written. */
    readonly written: number;
    /** The keys that could not be written, each with the reason. */
    readonly failed: readonly {readonly key: string, readonly why: string}[];
}

/** The planned change to one key of an import. */
interface ImportStep {
    readonly key: string;
    readonly state: "new" | "changed" | "same" | "blocked";
    /** The reason why the key is blocked. */
    readonly why?: string;
}

/** One node's store counters. */
interface StoreStatistics {
    /** The node's name. */
    readonly name: string;
    readonly watchers: number;
    readonly operations: readonly StoreOperation[];
}

// BEGIN GENERATED: ./qd generate
interface AccessEntry {
    readonly id: string;
    readonly name: string;
    readonly kind: string;
    readonly role: string;
    readonly state: string;
    readonly expiry: Time;
    readonly lastSeen: Time;
}

interface AddressPool {
    readonly name: string;
    readonly ranges: string;
    readonly device: string;
    readonly manual: boolean;
    readonly size: number;
    readonly used: number;
}

interface Alarm {
    readonly kind: ("Corrupt" | "Diverged" | "NoSpace" | "Split" | "Unavailable");
    readonly member: string;
    readonly name: string;
    readonly since: Time;
    readonly sentence: string;
}

interface Alert {
    readonly id: string;
    readonly source: string;
    readonly rule: string;
    readonly key: string;
    readonly severity: string;
    readonly summary: string;
    readonly details: string;
    readonly node: string;
    readonly since: Time;
    readonly stale: boolean;
    readonly silenced: boolean;
    readonly incident: string;
    readonly symptom: boolean;
}

interface AlertReceiver {
    readonly name: string;
    readonly kind: string;
    readonly minSeverity: string;
    readonly groupWaitSeconds: number;
    readonly repeatSeconds: number;
    readonly sendResolved: boolean;
    readonly from: string;
    readonly to: string[];
    readonly state: string;
    readonly lastSent: Time;
    readonly error: string;
    readonly everyProblem: boolean;
}

interface AlertSilence {
    readonly id: string;
    readonly rule: string;
    readonly key: string;
    readonly until: Time;
    readonly comment: string;
    readonly creator: string;
}

interface ApplicationRecord {
    readonly key: string;
    readonly source: string;
    readonly revision: number;
    readonly commit: string;
    readonly repository: string;
    readonly domains: string[];
    readonly restricted: string[];
    readonly tasks: string[];
    readonly order: string;
    readonly phase: string;
    readonly error: string;
    readonly started: Time;
    readonly timeoutSeconds: number;
}

interface AuditRecord {
    readonly id: string;
    readonly time: Time;
    readonly caller: string;
    readonly protocol: string;
    readonly node: string;
    readonly action: string;
    readonly target: string;
    readonly details: string;
    readonly result: ("Failed" | "Ok" | "Refused" | "Unknown");
    readonly error: string;
    readonly count: number;
    readonly pending: boolean;
    readonly certificate: string;
}

interface Automation {
    readonly name: string;
    readonly state: string;
    readonly message: string;
    readonly paused: boolean;
    readonly trigger: string;
    readonly file: string;
    readonly role: string;
    readonly creator: string;
    readonly permissions: string[];
    readonly secrets: string[];
    readonly lastRun: Time;
    readonly nextRun: Time;
}

interface AutomationRun {
    readonly id: string;
    readonly name: string;
    readonly number: number;
    readonly attempt: number;
    readonly state: string;
    readonly trigger: string;
    readonly event: string;
    readonly nodeName: string;
    readonly due: Time;
    readonly started: Time;
    readonly finished: Time;
    readonly message: string;
    readonly output: string;
}

interface AutonomyNode {
    readonly node: string;
    readonly nodeName: string;
    readonly enabled: boolean;
    readonly state: ("Alone" | "Failed" | "Off" | "Ready" | "Saving");
    readonly units: number;
    readonly pods: number;
    readonly excluded: string[];
    readonly saved: Time;
    readonly aloneSince: Time;
    readonly message: string;
    readonly stale: boolean;
}

interface Backup {
    readonly id: string;
    readonly created: Time;
    readonly state: string;
    readonly message: string;
    readonly sizeBytes: number;
    readonly keys: number;
    readonly images: number;
    readonly releases: number;
    readonly volumes: string[];
    readonly verified: Time;
    readonly sequence: number;
    readonly inconsistentVolumes: string[];
}

interface BackupDrill {
    readonly name: string;
    readonly state: string;
    readonly message: string;
    readonly schedule: string;
    readonly nextRun: Time;
    readonly lastSuccess: Time;
    readonly backup: string;
    readonly error: string;
    readonly notes: string[];
}

interface BackupStatus {
    readonly id: string;
    readonly target: string;
    readonly volumes: string;
    readonly schedule: string;
    readonly keepLast: number;
    readonly keepDaily: number;
    readonly keepWeekly: number;
    readonly keepMonthly: number;
    readonly nextRun: Time;
    readonly lastSuccess: Time;
    readonly activity: string;
    readonly error: string;
    readonly pendingVolumes: string[];
}

interface CertificateIssuer {
    readonly id: string;
    readonly kind: string;
    readonly server: string;
    readonly email: string;
    readonly dnsProvider: string;
    readonly caCertificate: string;
}

interface ClusterEvent {
    readonly id: string;
    readonly time: Time;
    readonly severity: ("Error" | "Info" | "Warning");
    readonly kind: string;
    readonly subject: string;
    readonly node: string;
    readonly message: string;
    readonly count: number;
    readonly index: number;
    readonly pending: boolean;
}

interface Container {
    readonly id: string;
    readonly name: string;
    readonly runtime: string;
    readonly image: string;
    readonly command: string;
    readonly state: ("Created" | "Exited" | "Paused" | "Restarting" | "Running");
    readonly exitCode: number;
    readonly created: Time;
    readonly started: Time;
    readonly finished: Time;
    readonly address: string;
    readonly ports: string[];
    readonly unit: string;
    readonly pid: number;
    readonly node: string;
    readonly nodeName: string;
    readonly stale: boolean;
}

interface ContainerUsage {
    readonly id: string;
    readonly time: Time;
    readonly cpuMillicores: number;
    readonly memoryBytes: number;
    readonly memoryLimitBytes: number;
    readonly receivedBytes: number;
    readonly sentBytes: number;
    readonly processes: number;
}

interface EncryptionStatus {
    readonly nodeId: string;
    readonly nodeName: string;
    readonly state: string;
    readonly keyId: string;
    readonly keyCreated: Time;
    readonly secrets: number;
    readonly pending: number;
    readonly unreadable: number;
    readonly message: string;
}

interface EtcdMember {
    readonly id: string;
    readonly name: string;
    readonly url: string;
    readonly state: string;
    readonly version: string;
    readonly term: number;
    readonly index: number;
    readonly dbBytes: number;
}

interface FleetTask {
    readonly id: string;
    readonly kind: ("Cordon" | "Drain" | "Failover" | "Rebalance" | "Rollout");
    readonly stage: ("Cancelled" | "DeadlinePassed" | "Done" | "Running" | "Stopped");
    readonly since: Time;
    readonly deadline: Time;
    readonly ended: Time;
    readonly atOnce: number;
    readonly moves: UnitMove[];
    readonly hash: string;
    readonly pause: number;
    readonly next: Time;
    readonly rollback: boolean;
    readonly goesBack: boolean;
    readonly reason: string;
    readonly uncordoned: boolean;
    readonly canary: number;
    readonly awaitsPromotion: boolean;
    readonly promoted: boolean;
}

interface FloatingAddress {
    readonly owner: string;
    readonly address: string;
    readonly pool: string;
    readonly state: ("Down" | "Pending" | "Up");
    readonly node: string;
    readonly nodeName: string;
    readonly message: string;
}

interface HealthProblem {
    readonly id: string;
    readonly severity: ("Error" | "Unknown" | "Warning");
    readonly rule: string;
    readonly kind: string;
    readonly object: string;
    readonly name: string;
    readonly node: string;
    readonly nodeName: string;
    readonly summary: string;
    readonly cause: string;
    readonly remedy: string;
    readonly since: Time;
    readonly count: number;
}

interface HostJob {
    readonly id: string;
    readonly phase: ("Failed" | "Installed" | "Installing" | "None" | "Outdated" | "Preparing" | "Rebooting" | "Released" | "Waiting");
    readonly reason: string;
    readonly changes: HostPackage[];
    readonly rebooted: boolean;
    readonly healthDelaySeconds: number;
    readonly healthTimeoutSeconds: number;
}

interface HostPackage {
    readonly name: string;
    readonly installed: string;
    readonly version: string;
    readonly security: boolean;
    readonly restarts: boolean;
}

interface HostPolicy {
    readonly id: string;
    readonly scope: string;
    readonly windowStart: string;
    readonly windowLength: string;
    readonly nextRun: Time;
}

interface HostRollout {
    readonly id: string;
    readonly number: number;
    readonly state: ("Cancelled" | "Done" | "Halted" | "None" | "Running" | "Starting");
    readonly scope: string;
    readonly scheduled: boolean;
    readonly reason: string;
    readonly warning: string;
    readonly started: Time;
    readonly ended: Time;
    readonly nodes: HostRolloutNode[];
}

interface HostRolloutNode {
    readonly node: string;
    readonly nodeName: string;
    readonly system: string;
    readonly canary: boolean;
    readonly step: ("Done" | "Failed" | "Installing" | "Pending" | "Preparing" | "Settling" | "Skipped" | "Testing");
    readonly reason: string;
    readonly packages: string;
    readonly packageCount: number;
    readonly rebooted: boolean;
}

interface HostUpdate {
    readonly node: string;
    readonly nodeName: string;
    readonly system: string;
    readonly state: ("Pending" | "Security" | "Unknown" | "Unmanaged" | "UpToDate");
    readonly reason: string;
    readonly listsTime: Time;
    readonly packages: HostPackage[];
    readonly reboot: string;
    readonly note: string;
}

interface Image {
    readonly id: string;
    readonly name: string;
    readonly runtime: string;
    readonly digest: string;
    readonly sizeBytes: number;
    readonly created: Time;
    readonly imported: boolean;
    readonly containers: number;
    readonly state: ("Failed" | "Importing" | "Pulling" | "Ready");
    readonly doneBytes: number;
    readonly totalBytes: number;
    readonly message: string;
    readonly node: string;
    readonly nodeName: string;
    readonly stale: boolean;
    readonly signer: string;
    readonly signerKey: string;
    readonly annotations: string[];
    readonly dependencies: string[];
}

interface Incident {
    readonly id: string;
    readonly severity: ("Error" | "Unknown" | "Warning");
    readonly rule: string;
    readonly kind: string;
    readonly object: string;
    readonly node: string;
    readonly summary: string;
    readonly cause: string;
    readonly remedy: string;
    readonly since: Time;
    readonly count: number;
    readonly applications: string[];
    readonly problems: string[];
    readonly choices: IncidentChoice[];
    readonly phrases: string[];
    readonly state: string;
    readonly until: Time;
    readonly sites: string[];
}

interface IncidentChoice {
    readonly action: string;
    readonly label: string;
    readonly effect: string;
    readonly command: string;
    readonly kind: string;
    readonly object: string;
    readonly losesData: boolean;
}

interface IngressNode {
    readonly node: string;
    readonly nodeName: string;
    readonly state: ("Degraded" | "Down" | "Ready" | "Starting" | "Unknown");
    readonly message: string;
    readonly version: string;
    readonly revision: string;
    readonly routes: number;
    readonly reloads: number;
    readonly stale: boolean;
}

interface IngressRoute {
    readonly id: string;
    readonly source: string;
    readonly host: string;
    readonly path: string;
    readonly pathType: string;
    readonly backend: string;
    readonly endpoints: number;
    readonly tlsSecret: string;
    readonly state: ("Active" | "Degraded" | "Rejected");
    readonly message: string;
    readonly restrictions: string[];
}

interface IngressSettings {
    readonly id: string;
    readonly enabled: boolean;
    readonly allVoters: boolean;
    readonly nodes: string[];
    readonly nodeNames: string[];
    readonly addressRequest: string;
    readonly addresses: string[];
    readonly httpPort: number;
    readonly httpsPort: number;
    readonly publicNodes: string[];
}

interface JournalBoot {
    readonly id: string;
    readonly firstUs: number;
    readonly lastUs: number;
}

interface JournalLine {
    readonly time: Time;
    readonly cursor: string;
    readonly unit: string;
    readonly identifier: string;
    readonly pid: number;
    readonly priority: number;
    readonly message: string;
    readonly nodeName: string;
}

interface JournalQuery {
    readonly nodes: string[];
    readonly units: string[];
    readonly identifiers: string[];
    readonly facilities: string[];
    readonly matches: string[];
    readonly invocationId: string;
    readonly boot: string;
    readonly kernel: boolean;
    readonly system: boolean;
    readonly priorityFrom: number;
    readonly priorityTo: number;
    readonly pattern: string;
    readonly ignoreCase: boolean;
    readonly sinceUs: number;
    readonly untilUs: number;
    readonly cursor: string;
    readonly afterCursor: boolean;
    readonly newestFirst: boolean;
    readonly lines: number;
    readonly follow: boolean;
    readonly fields: string[];
    readonly catalog: boolean;
}

interface KvEntry {
    readonly name: string;
    readonly key: string;
    readonly value: string;
    readonly size: number;
    readonly createRevision: number;
    readonly modRevision: number;
    readonly version: number;
    readonly lease: string;
}

interface LocalVolume {
    readonly name: string;
    readonly claim: string;
    readonly capacity: string;
    readonly nodeName: string;
    readonly directory: string;
    readonly state: ("Blocked" | "Copying" | "Ready" | "Switching" | "Unavailable" | "Waiting");
    readonly target: string;
    readonly message: string;
    readonly fenced: string[];
    readonly usedBytes: number;
    readonly replication: string;
    readonly replicaNode: string;
    readonly syncPercent: number;
    readonly repairedBytes: number;
}

interface MachineVerdict {
    readonly machineId: string;
    readonly machineName: string;
    readonly refusal: string;
    readonly units: number;
    readonly load: number;
    readonly memory: number;
    readonly memoryFree: number;
    readonly cpu: number;
    readonly cpuFree: number;
}

interface MeshLink {
    readonly id: string;
    readonly node: string;
    readonly nodeName: string;
    readonly site: string;
    readonly peer: string;
    readonly peerName: string;
    readonly peerSite: string;
    readonly path: ("Direct" | "Down" | "Lan" | "Relayed");
    readonly endpoint: string;
    readonly relay: string;
    readonly roundTripUs: number;
    readonly mtu: number;
    readonly message: string;
    readonly stale: boolean;
}

interface MonitoringNode {
    readonly node: string;
    readonly nodeName: string;
    readonly stale: boolean;
    readonly metrics: string;
    readonly metricsUrl: string;
    readonly lastScrape: Time;
    readonly logs: string;
    readonly forwardedLines: number;
    readonly error: string;
}

interface MonitoringSettings {
    readonly id: string;
    readonly metricsPort: number;
    readonly credentialsExpire: Time;
    readonly logTarget: string;
    readonly error: string;
}

interface Node {
    readonly id: string;
    readonly name: string;
    readonly address: string;
    readonly state: ("Joining" | "Lost" | "Ready");
    readonly role: ("Candidate" | "Follower" | "Leader" | "Learner" | "None" | "Proxy");
    readonly cordon: ("Cordoned" | "Drained" | "Draining" | "None");
    readonly metadata: Record<string, string>;
    readonly unitCount: number;
    readonly raftId: string;
    readonly version: string;
    readonly lastSeen: Time;
    readonly presence: number;
    readonly worker: boolean;
}

interface NodeJob {
    readonly id: string;
    readonly unit: string;
    readonly type: string;
    readonly state: string;
    readonly waitsFor: string[];
}

interface NodeProcess {
    readonly id: string;
    readonly pid: number;
    readonly parent: number;
    readonly unit: string;
    readonly name: string;
    readonly command: string;
    readonly user: string;
    readonly state: string;
    readonly threads: number;
    readonly cpuPercent: number;
    readonly cpuMs: number;
    readonly memory: number;
}

interface NodeUnit {
    readonly name: string;
    readonly description: string;
    readonly loadState: string;
    readonly activeState: string;
    readonly subState: string;
    readonly fileState: string;
    readonly job: string;
    readonly since: Time;
    readonly mainPid: number;
    readonly invocationId: string;
    readonly triggers: string[];
    readonly nextElapse: Time;
    readonly lastTrigger: Time;
    readonly listens: string[];
    readonly connections: number;
    readonly accepted: number;
    readonly what: string;
    readonly where: string;
    readonly fileSystem: string;
    readonly size: number;
    readonly used: number;
}

interface NodeUpdate {
    readonly id: string;
    readonly node: string;
    readonly nodeName: string;
    readonly stale: boolean;
    readonly state: ("Checking" | "Downloading" | "Failed" | "Finalizing" | "Idle" | "NeedReboot" | "Packages" | "Rebooting" | "RolledBack" | "ServerUnreachable" | "Stopped" | "UpToDate" | "Verifying" | "Waiting");
    readonly reason: string;
    readonly version: string;
    readonly board: string;
    readonly newVersion: string;
    readonly doneBytes: number;
    readonly totalBytes: number;
    readonly lastCheck: Time;
    readonly nextCheck: Time;
    readonly group: string;
    readonly server: string;
    readonly strategy: string;
    readonly windowStart: string;
    readonly windowLength: string;
    readonly lockGroup: string;
    readonly partitions: SystemSlot[];
    readonly skippedVersions: string[];
}

interface NodeUsage {
    readonly node: string;
    readonly nodeName: string;
    readonly stale: boolean;
    readonly time: Time;
    readonly sharedHost: string;
    readonly cpuMillicores: number;
    readonly cpuCapacityMillicores: number;
    readonly memoryBytes: number;
    readonly memoryCapacityBytes: number;
    readonly diskBytes: number;
    readonly diskCapacityBytes: number;
    readonly receivedBytesPerSecond: number;
    readonly sentBytesPerSecond: number;
    readonly cpuPressure: number;
    readonly memoryPressure: number;
    readonly ioPressure: number;
    readonly workloads: WorkloadUsage[];
}

interface ObjectState {
    readonly id: string;
    readonly kind: string;
    readonly object: string;
    readonly name: string;
    readonly state: ("Degraded" | "Deploying" | "Down" | "Maintenance" | "Running" | "Stopped" | "Unknown");
    readonly cause: string;
    readonly since: Time;
    readonly until: Time;
    readonly application: string;
    readonly sites: string[];
}

interface OverlayNode {
    readonly state: ("Failed" | "Off" | "Ready" | "Waiting");
    readonly message: string;
    readonly network: string;
    readonly subnet: string;
    readonly backend: string;
    readonly device: string;
    readonly publicIp: string;
    readonly mtu: number;
    readonly peers: number;
    readonly node: string;
    readonly nodeName: string;
    readonly stale: boolean;
    readonly switching: boolean;
}

interface Placement {
    readonly unit: string;
    readonly machineId: string;
    readonly reason: string;
    readonly bestId: string;
    readonly sentence: string;
    readonly able: number;
    readonly refused: number;
    readonly machines: MachineVerdict[];
}

interface PlannedWork {
    readonly id: string;
    readonly kind: ("Backup" | "Deployment" | "Drain" | "Move" | "Reboot" | "Restore" | "Start" | "Upgrade");
    readonly subject: string;
    readonly reason: string;
    readonly since: Time;
    readonly until: Time;
    readonly node: string;
    readonly stopsAgent: boolean;
    readonly hasEnded: boolean;
    readonly nodes: string[];
    readonly applications: string[];
    readonly volumes: string[];
    readonly units: string[];
    readonly returned: Time;
}

interface PodGroup {
    readonly id: string;
    readonly node: string;
    readonly failing: number;
    readonly unschedulable: number;
    readonly starting: number;
    readonly ready: number;
    readonly completed: number;
    readonly pods: PodState[];
}

interface PodState {
    readonly name: string;
    readonly health: ("Completed" | "Failing" | "Ready" | "Starting" | "Unschedulable");
    readonly status: string;
    readonly message: string;
    readonly restarts: number;
    readonly exitCode: number;
    readonly cpuRequestMillicores: number;
    readonly memoryRequestBytes: number;
    readonly unstable: boolean;
    readonly claims: string[];
}

interface PolicyEndpoint {
    readonly id: string;
    readonly name: string;
    readonly state: ("Degraded" | "Enforced" | "Failed" | "Waiting");
    readonly message: string;
    readonly addresses: string[];
    readonly ingress: string[];
    readonly egress: string[];
    readonly node: string;
    readonly nodeName: string;
    readonly stale: boolean;
}

interface QuorumStatus {
    readonly nodeId: string;
    readonly nodeName: string;
    readonly quorum: boolean;
    readonly staleSeconds: number;
    readonly voters: number;
    readonly reachableVoters: number;
    readonly silentNodes: SilentNode[];
}

interface RaftPeer {
    readonly raftId: string;
    readonly name: string;
    readonly state: string;
    readonly matchIndex: number;
    readonly nextIndex: number;
    readonly learner: boolean;
    readonly active: boolean;
    readonly inflight: number;
    readonly inflightBytes: number;
    readonly snapshotSent: number;
    readonly snapshotBytes: number;
}

interface RaftStatus {
    readonly nodeId: string;
    readonly nodeName: string;
    readonly raftId: string;
    readonly role: ("Candidate" | "Follower" | "Leader" | "Learner" | "None" | "Proxy");
    readonly leader: string;
    readonly vote: string;
    readonly term: number;
    readonly firstIndex: number;
    readonly lastIndex: number;
    readonly commitIndex: number;
    readonly appliedIndex: number;
    readonly proposalsPerSecond: number;
    readonly syncMs: number;
    readonly commitMs: number;
    readonly peers: RaftPeer[];
    readonly operations: StoreOperation[];
    readonly watchers: number;
    readonly alarms: Alarm[];
    readonly reachable: boolean;
    readonly etcdPrefix: string;
    readonly etcdMembers: EtcdMember[];
}

interface RebootProgress {
    readonly id: string;
    readonly due: string;
    readonly obstacle: string;
    readonly deadline: Time;
    readonly last: RebootTicket;
}

interface RebootQueue {
    readonly key: string;
    readonly group: string;
    readonly max: number;
    readonly available: number;
    readonly holders: RebootTicket[];
    readonly waiting: RebootTicket[];
    readonly warning: string;
}

interface RebootSlots {
    readonly group: string;
    readonly key: string;
    readonly available: number;
    readonly max: number;
    readonly holders: string[];
    readonly index: number;
}

interface RebootTicket {
    readonly node: string;
    readonly nodeName: string;
    readonly phase: string;
    readonly reason: string;
    readonly since: Time;
    readonly begun: Time;
    readonly restartsAgent: boolean;
}

interface Release {
    readonly id: string;
    readonly version: string;
    readonly board: string;
    readonly format: string;
    readonly sizeBytes: number;
    readonly sha256: string;
    readonly published: Time;
    readonly notes: string;
    readonly components: string[];
    readonly copies: string[];
    readonly channels: string[];
    readonly warning: string;
}

interface RolloutPolicy {
    readonly canary: number;
    readonly maxParallel: number;
    readonly maxPerPeriod: number;
    readonly periodSeconds: number;
    readonly officeHours: boolean;
    readonly timeZone: string;
    readonly maxFailures: number;
    readonly timeoutSeconds: number;
}

interface SilentNode {
    readonly nodeId: string;
    readonly seconds: number;
}

interface StoreEntry {
    readonly key: string;
    readonly value: string;
    readonly dir: boolean;
    readonly createdIndex: number;
    readonly modifiedIndex: number;
    readonly expiration: Time;
    readonly ttl: number;
}

interface StoreOperation {
    readonly name: string;
    readonly success: number;
    readonly fail: number;
    readonly perSecond: number;
}

interface SubnetLease {
    readonly subnet: string;
    readonly publicIp: string;
    readonly backend: string;
    readonly nodeName: string;
    readonly expires: Time;
}

interface SystemSlot {
    readonly label: string;
    readonly version: string;
    readonly priority: number;
    readonly tries: number;
    readonly successful: boolean;
    readonly running: boolean;
    readonly next: boolean;
    readonly sizeBytes: number;
}

interface TlsCertificate {
    readonly id: string;
    readonly hosts: string[];
    readonly issuer: string;
    readonly state: ("Expired" | "Expiring" | "Failed" | "Pending" | "Valid");
    readonly message: string;
    readonly expires: Time;
    readonly nextAttempt: Time;
    readonly failures: number;
}

interface TrashEntry {
    readonly id: string;
    readonly kind: string;
    readonly name: string;
    readonly state: string;
    readonly deleted: Time;
    readonly expires: Time;
    readonly objectCount: number;
    readonly objects: string[];
    readonly directories: string[];
    readonly bytes: number;
    readonly message: string;
}

interface Unit {
    readonly name: string;
    readonly description: string;
    readonly hash: string;
    readonly desired: ("Inactive" | "Launched" | "Loaded");
    readonly current: ("Inactive" | "Launched" | "Loaded");
    readonly machineId: string;
    readonly machineName: string;
    readonly reason: string;
    readonly loadState: string;
    readonly activeState: string;
    readonly subState: string;
    readonly invocationId: string;
    readonly mainPid: number;
    readonly since: Time;
    readonly startResult: string;
    readonly startError: string;
    readonly startEnded: Time;
    readonly global: boolean;
    readonly restarts: number;
    readonly result: string;
    readonly exitCode: number;
    readonly exitSignal: number;
    readonly crashLooping: boolean;
    readonly outdated: boolean;
}

interface UnitDiagnostic {
    readonly line: number;
    readonly severity: ("Error" | "Warning");
    readonly message: string;
}

interface UnitLinks {
    readonly name: string;
    readonly description: string;
    readonly loadState: string;
    readonly activeState: string;
    readonly subState: string;
    readonly links: Record<string, string>;
    readonly activatingUs: number;
    readonly activeUs: number;
    readonly deactivatingUs: number;
    readonly inactiveUs: number;
}

interface UnitMove {
    readonly unit: string;
    readonly from: string;
    readonly to: string;
    readonly state: ("Blocked" | "Failed" | "Moved" | "Moving" | "Waiting");
    readonly reason: string;
    readonly hash: string;
    readonly invocationId: string;
}

interface UnitRun {
    readonly unit: string;
    readonly command: string[];
    readonly settings: string[];
    readonly timer: string[];
    readonly wait: boolean;
    readonly pipe: boolean;
    readonly input: boolean;
    readonly terminal: boolean;
}

interface UnitRunNews {
    readonly unit: string;
    readonly out: string;
    readonly err: string;
    readonly wants: number;
    readonly result: string;
    readonly status: number;
    readonly ranUs: number;
    readonly cpuUs: number;
}

interface UnitText {
    readonly path: string;
    readonly text: string;
    readonly sum: string;
}

interface UnitUse {
    readonly name: string;
    readonly at: Time;
    readonly cpuPercent: number;
    readonly cpuMs: number;
    readonly memory: number;
    readonly tasks: number;
    readonly readRate: number;
    readonly writeRate: number;
    readonly byGroup: boolean;
}

interface UpdateChannel {
    readonly name: string;
    readonly version: string;
    readonly previousVersion: string;
    readonly updated: Time;
    readonly next: string;
    readonly builtIn: boolean;
    readonly failure: string;
    readonly upstream: string;
    readonly upstreamError: string;
}

interface UpdateGroup {
    readonly name: string;
    readonly channel: string;
    readonly pinnedVersion: string;
    readonly allowDowngrade: boolean;
    readonly policy: RolloutPolicy;
    readonly targetVersion: string;
    readonly state: ("Complete" | "Halted" | "Idle" | "Paused" | "Rolling");
    readonly reason: string;
    readonly started: Time;
    readonly instances: number;
    readonly updated: number;
    readonly inFlight: number;
    readonly failed: number;
    readonly cancelled: boolean;
}

interface UpdateInstance {
    readonly id: string;
    readonly machineId: string;
    readonly name: string;
    readonly member: boolean;
    readonly group: string;
    readonly board: string;
    readonly version: string;
    readonly targetVersion: string;
    readonly status: string;
    readonly message: string;
    readonly lastSeen: Time;
}

interface VersionCount {
    readonly version: string;
    readonly count: number;
}

interface VersionSample {
    readonly id: string;
    readonly time: Time;
    readonly counts: VersionCount[];
}

interface WorkloadUsage {
    readonly kind: string;
    readonly name: string;
    readonly cpuMillicores: number;
    readonly memoryBytes: number;
}

interface Collections {
    /** The certificates of nodes and consoles. Role: viewer. */
    access: {row: AccessEntry, parameters: {}};
    /** The pools of floating addresses. Role: viewer. */
    addressPools: {row: AddressPool, parameters: {}};
    /** The floating addresses and the nodes that hold them. Role: viewer. */
    addresses: {row: FloatingAddress, parameters: {}};
    /** The firing alerts. Role: viewer. */
    alerts: {row: Alert, parameters: {}};
    /** The receivers of alerts, without their secrets. Role: viewer. */
    alertReceivers: {row: AlertReceiver, parameters: {}};
    /** The silences that are in effect. Role: viewer. */
    alertSilences: {row: AlertSilence, parameters: {}};
    /** The applications' records, with their tasks and running orders. Role: viewer. */
    applications: {row: ApplicationRecord, parameters: {}};
    /** The scripts that run in the cluster. Role: viewer. */
    automations: {row: Automation, parameters: {}};
    /** The queued, current and recent runs of automations. Role: viewer. */
    automationRuns: {row: AutomationRun, parameters: {}};
    /** What each node runs without a quorum. Role: viewer. */
    autonomyNodes: {row: AutonomyNode, parameters: {}};
    /** What the connected node runs without a quorum. Role: viewer. */
    nodeAutonomy: {row: AutonomyNode, parameters: {}};
    /** The backups at the target. Role: viewer. */
    backups: {row: Backup, parameters: {}};
    /** The settings and state of backups. Role: viewer. */
    backupStatus: {row: BackupStatus, parameters: {}};
    /** The restore drills and their results. Role: viewer. */
    backupDrills: {row: BackupDrill, parameters: {}};
    /** The issuer of the ingress's certificates, in one row. Role: viewer. */
    certificateIssuer: {row: CertificateIssuer, parameters: {}};
    /** The certificates that routes name. Role: viewer. */
    tlsCertificates: {row: TlsCertificate, parameters: {}};
    /** The nodes of the cluster. Role: viewer. */
    nodes: {row: Node, parameters: {}};
    /** The Raft status of each member. Role: viewer. */
    raft: {row: RaftStatus, parameters: {}};
    /** The containers of all nodes. Role: viewer. */
    containers: {row: Container, parameters: {}};
    /** The containers of the connected node. Role: viewer. */
    nodeContainers: {row: Container, parameters: {}};
    /** The resource usage of one node's containers. Role: viewer. */
    containerUsage: {row: ContainerUsage, parameters: {node?: string, id?: string}};
    /** One row: the state of encryption at rest on this voter. Role: viewer. */
    encryption: {row: EncryptionStatus, parameters: {}};
    /** The cluster's events of the last seven days. Role: viewer. */
    events: {row: ClusterEvent, parameters: {}};
    /** The changes requested in the last seven days. Role: operator. */
    audit: {row: AuditRecord, parameters: {}};
    /** Cordons, drains, rollouts and rebalances. Role: viewer. */
    fleetTasks: {row: FleetTask, parameters: {}};
    /** The state of each application, service, unit and node, with its cause. Role: viewer. */
    states: {row: ObjectState, parameters: {}};
    /** The states of the nodes alone. Role: viewer. */
    nodeStates: {row: ObjectState, parameters: {}};
    /** The cluster's problems. It is empty only if every check ran and passed. Role: viewer. */
    health: {row: HealthProblem, parameters: {}};
    /** The cluster's problems by cause, with the choices that each leaves. Role: viewer. */
    incidents: {row: Incident, parameters: {}};
    /** One row: the policy for the hosts' packages. Role: viewer. */
    hostPolicy: {row: HostPolicy, parameters: {}};
    /** One row: the last update of the hosts' packages. Role: viewer. */
    hostRollout: {row: HostRollout, parameters: {}};
    /** The images of all nodes. Role: viewer. */
    images: {row: Image, parameters: {}};
    /** The images of the connected node. Role: viewer. */
    nodeImages: {row: Image, parameters: {}};
    /** The settings and addresses of the ingress, in one row. Role: viewer. */
    ingressSettings: {row: IngressSettings, parameters: {}};
    /** The routes of Ingresses and units. Role: viewer. */
    ingressRoutes: {row: IngressRoute, parameters: {}};
    /** The state of the ingress on each of its nodes. Role: viewer. */
    ingressProxies: {row: IngressNode, parameters: {}};
    /** The state of the ingress on the connected node. Role: viewer. */
    nodeIngressProxies: {row: IngressNode, parameters: {}};
    /** One page of the v3 keys with a prefix, without Secrets. Role: viewer. */
    kv: {row: KvEntry, parameters: {prefix?: string, after?: string}};
    /** The mesh's links, as each node measures them. Role: viewer. */
    meshLinks: {row: MeshLink, parameters: {}};
    /** The mesh's links of the connected node. Role: viewer. */
    nodeMeshLinks: {row: MeshLink, parameters: {}};
    /** The current usage of all nodes and their largest workloads. Role: viewer. */
    nodeUsage: {row: NodeUsage, parameters: {}};
    /** One row: the current usage of the connected node. Role: viewer. */
    localUsage: {row: NodeUsage, parameters: {}};
    /** The number of pods in each state on each node, and the most urgent pods. Role: viewer. */
    podGroups: {row: PodGroup, parameters: {node?: string}};
    /** One row: the settings of metrics and log forwarding. Role: viewer. */
    monitoringSettings: {row: MonitoringSettings, parameters: {}};
    /** The state of metrics and log forwarding on every node. Role: viewer. */
    monitoringNodes: {row: MonitoringNode, parameters: {}};
    /** One row: the connected node's metrics and log forwarding. Role: viewer. */
    nodeMonitoring: {row: MonitoringNode, parameters: {}};
    /** The overlay's state on all nodes. Role: viewer. */
    overlayNodes: {row: OverlayNode, parameters: {}};
    /** The overlay's state on the connected node. Role: viewer. */
    nodeOverlay: {row: OverlayNode, parameters: {}};
    /** The overlay's subnet leases. Role: viewer. */
    subnetLeases: {row: SubnetLease, parameters: {}};
    /** The filtered pods and containers of all nodes. Role: viewer. */
    policyEndpoints: {row: PolicyEndpoint, parameters: {}};
    /** The filtered pods and containers of the connected node. Role: viewer. */
    nodePolicyEndpoints: {row: PolicyEndpoint, parameters: {}};
    /** One node's units. Role: viewer. */
    nodeUnits: {row: NodeUnit, parameters: {node?: string, unit?: string}};
    /** One node's queued jobs. Role: viewer. */
    nodeJobs: {row: NodeJob, parameters: {node?: string, unit?: string}};
    /** The processes of one node's units. Role: viewer. */
    nodeProcesses: {row: NodeProcess, parameters: {node?: string, unit?: string}};
    /** The resource usage of one node's units. Role: viewer. */
    nodeUse: {row: UnitUse, parameters: {node?: string, unit?: string}};
    /** One row: whether the node is in contact with a quorum. Role: viewer. */
    quorum: {row: QuorumStatus, parameters: {}};
    /** The reboot locks with their holders and queues. Role: viewer. */
    rebootQueues: {row: RebootQueue, parameters: {}};
    /** One row: what the reboot of the connected node waits for. Role: viewer. */
    rebootProgress: {row: RebootProgress, parameters: {}};
    /** The published releases. Role: viewer. */
    releases: {row: Release, parameters: {}};
    /** The update channels. Role: viewer. */
    updateChannels: {row: UpdateChannel, parameters: {}};
    /** The update groups and their rollouts. Role: viewer. */
    updateGroups: {row: UpdateGroup, parameters: {}};
    /** The machines that have asked the update server. Role: viewer. */
    updateInstances: {row: UpdateInstance, parameters: {}};
    /** The number of machines on each version over time. Role: viewer. */
    versionHistory: {row: VersionSample, parameters: {}};
    /** The entries below a key. Role: viewer. */
    store: {row: StoreEntry, parameters: {key?: string}};
    /** What was deleted and can be restored. Role: operator. */
    trash: {row: TrashEntry, parameters: {}};
    /** The fleet units. Role: viewer. */
    units: {row: Unit, parameters: {}};
    /** The update state of all nodes. Role: viewer. */
    nodeUpdates: {row: NodeUpdate, parameters: {}};
    /** One row: the update state of the connected node. Role: viewer. */
    nodeUpdate: {row: NodeUpdate, parameters: {}};
    /** The volumes that are directories on nodes. Role: viewer. */
    volumes: {row: LocalVolume, parameters: {}};
}

interface Api {
    readonly access: {
        /** List the certificates of nodes and consoles. Role: viewer. */
        list(request?: {}, node?: string): {revision: number, items: AccessEntry[]} & Iterable<AccessEntry>;
        /** Revoke a console's certificate. Role: admin. */
        revoke(request?: {id?: string, force?: boolean, dryRun?: boolean}, node?: string): {entry: AccessEntry, unenforcedOn: string[], alsoEnds: string[]};
        /** Renew the calling console's certificate. Role: viewer. */
        renew(request?: {}, node?: string): {certificate: string, ca: string};
        /** Start replacing the cluster's CA. Role: admin. */
        rotateCa(request?: {}, node?: string): {phase: string, fingerprint: string, nodes: {name: string, state: string, reachable: boolean}[], mustPairAgain: AccessEntry[]};
        /** Get the progress of the last CA rotation. Role: viewer. */
        rotation(request?: {}, node?: string): {phase: string, fingerprint: string, nodes: {name: string, state: string, reachable: boolean}[], mustPairAgain: AccessEntry[]};
        /** Record that a removed node's machine has deleted its keys. Role: admin. */
        wiped(request?: {nodeId?: string}, node?: string): {};
        /** Create a pairing token that fixes the user's name. Role: admin. */
        invite(request?: {name?: string, role?: string, ttl?: number}, node?: string): {token: string, expires: Time};
        /** List all tokens and unused invitations. Role: admin. */
        tokens(request?: {}, node?: string): {items: {id: string, kind: string, name: string, role: string, expires: Time, valid: boolean}[]} & Iterable<{id: string, kind: string, name: string, role: string, expires: Time, valid: boolean}>;
    };
    readonly address: {
        /** Create or replace a pool of floating addresses. Role: admin. */
        setPool(request?: {name?: string, ranges?: string, device?: string, manual?: boolean, site?: string}, node?: string): AddressPool;
        /** Remove a pool of floating addresses. Role: admin. */
        removePool(request?: {name?: string, force?: boolean}, node?: string): {};
        /** Give the control and Kubernetes APIs a floating address. Role: admin. */
        setApi(request?: {address?: string}, node?: string): FloatingAddress;
        /** Release the floating address of the APIs. Role: admin. */
        removeApi(request?: {}, node?: string): {};
        /** List the pools of floating addresses. Role: viewer. */
        listPools(request?: {}, node?: string): {items: AddressPool[]} & Iterable<AddressPool>;
        /** List the floating addresses and the nodes that hold them. Role: viewer. */
        list(request?: {}, node?: string): {items: FloatingAddress[]} & Iterable<FloatingAddress>;
    };
    readonly agent: {
        /** Get the agent's version and start time. Role: viewer. */
        about(request?: {}, node?: string): {nodeId: string, started: number, version: string, warnings: string[]};
        /** Restart the agent. Role: admin. */
        restart(request?: {}, node?: string): {};
    };
    readonly alert: {
        /** Replace the alerts of a source. Needs the role operator, except for an automation's own. Role: viewer. */
        report(request?: {source?: string, alerts?: {rule?: string, key?: string, severity?: string, summary?: string, details?: string}[], ttlSeconds?: number}, node?: string): {};
        /** Get the firing alerts, the receivers and the silences. Role: viewer. */
        status(request?: {}, node?: string): {alerts: Alert[], receivers: AlertReceiver[], silences: AlertSilence[]};
        /** Create a receiver, or replace all its settings. Role: admin. */
        setReceiver(request?: {name?: string, kind?: string, url?: string, username?: string, password?: string, ca?: string, from?: string, to?: string[], allowPlaintext?: boolean, minSeverity?: string, groupWaitSeconds?: number, repeatSeconds?: number, sendResolved?: boolean, everyProblem?: boolean}, node?: string): {};
        /** Remove a receiver. Role: admin. */
        removeReceiver(request?: {name?: string}, node?: string): {};
        /** Send a test notification to a receiver. Role: operator. */
        testReceiver(request?: {name?: string}, node?: string): {};
        /** Withhold the notifications of matching alerts. The rule is required; * matches every rule. Role: operator. */
        addSilence(request?: {rule?: string, key?: string, minutes?: number, comment?: string}, node?: string): AlertSilence;
        /** End a silence. Role: operator. */
        removeSilence(request?: {id?: string}, node?: string): {};
    };
    readonly app: {
        /** Back up only these claims. Role: operator. */
        backup(request?: {ns?: string, claims?: string[], id?: string, confined?: boolean, restore?: string, held?: boolean}, node?: string): Backup;
        /** Replace the data of these claims with that of a backup. Role: operator. */
        restore(request?: {ns?: string, claims?: string[], id?: string, confined?: boolean, restore?: string, held?: boolean}, node?: string): Backup;
        /** List the deleted applications of one namespace, or all. Role: operator. */
        deleted(request?: {ns?: string, name?: string}, node?: string): {items: TrashEntry[]} & Iterable<TrashEntry>;
        /** Restore a deleted application, by its ID in the trash. Role: operator. */
        undelete(request?: {ns?: string, name?: string, replace?: boolean}, node?: string): {name: string, restored: string[], notes: string[]};
        /** Look for newer images of the workload KIND/NAME. Role: operator. */
        images(request?: {ns?: string, name?: string}, node?: string): {items: {container: string, image: string, current: string, latest: string, error: string}[]} & Iterable<{container: string, image: string, current: string, latest: string, error: string}>;
        /** Deploy each new commit of a Git repository, or stop that. Role: operator. */
        follow(request?: {ns?: string, name?: string, repository?: string, ref?: string, path?: string, schedule?: string, secret?: string, error?: string, fingerprint?: string}, node?: string): {};
        /** Get the Git repository that an application follows. Role: viewer. */
        repository(request?: {ns?: string, name?: string}, node?: string): {ns: string, name: string, repository: string, ref: string, path: string, schedule: string, secret: string, error: string, fingerprint: string};
        /** Update images or run a command on a schedule, or stop that. Role: operator. */
        schedule(request?: {ns?: string, name?: string, task?: string, schedule?: string, services?: string[], command?: string[], timeoutSeconds?: number, windowMinutes?: number, backup?: boolean, restore?: boolean}, node?: string): {};
        /** List an application's tasks, or get one with its runs. Role: viewer. */
        tasks(request?: {ns?: string, name?: string, task?: string}, node?: string): {items: {settings: {ns: string, name: string, task: string, schedule: string, services: string[], command: string[], timeoutSeconds: number, windowMinutes: number, backup: boolean, restore: boolean}, automation: Automation, runs: AutomationRun[]}[]} & Iterable<{settings: {ns: string, name: string, task: string, schedule: string, services: string[], command: string[], timeoutSeconds: number, windowMinutes: number, backup: boolean, restore: boolean}, automation: Automation, runs: AutomationRun[]}>;
        /** Run a task of an application now. Role: operator. */
        trigger(request?: {ns?: string, name?: string, task?: string}, node?: string): AutomationRun;
        /** List these claims' fenced copies, and those in the trash. Role: operator. */
        displaced(request?: {ns?: string, claims?: string[], id?: string, confined?: boolean, restore?: string, held?: boolean}, node?: string): {items: {id: string, claim: string, node: string, state: string, deletedMs: number, expiresMs: number}[]} & Iterable<{id: string, claim: string, node: string, state: string, deletedMs: number, expiresMs: number}>;
        /** Set what an application may see and do through docker.sock. Role: admin. */
        dockerView(request?: {application?: string, cluster?: boolean, restarts?: boolean, traefik?: boolean, dryRun?: boolean}, node?: string): {application: string, cluster: boolean, restarts: boolean, traefik: boolean, summary: string, warnings: string[]};
    };
    readonly automation: {
        /** Get an automation's settings and script. Role: operator. */
        get(request?: {name?: string}, node?: string): {name: string, script: string, file: string, arguments: string[], schedule: string, events: string[], always: boolean, role: string, allowNet: string[], allowRead: string[], allowWrite: string[], secrets: string[], git: string, gitRef: string, timeoutSeconds: number, turnSeconds: number, memoryMiB: number, retries: number, replace: boolean};
        /** Run a script in the cluster. Role: operator. */
        create(request?: {name?: string, script?: string, file?: string, arguments?: string[], schedule?: string, events?: string[], always?: boolean, role?: string, allowNet?: string[], allowRead?: string[], allowWrite?: string[], secrets?: string[], git?: string, gitRef?: string, timeoutSeconds?: number, turnSeconds?: number, memoryMiB?: number, retries?: number, replace?: boolean}, node?: string): Automation;
        /** List the automations. Role: viewer. */
        list(request?: {}, node?: string): {items: Automation[]} & Iterable<Automation>;
        /** List an automation's runs, oldest first. Role: viewer. */
        history(request?: {name?: string}, node?: string): {items: AutomationRun[]} & Iterable<AutomationRun>;
        /** Run an automation now. Role: operator. */
        run(request?: {name?: string}, node?: string): AutomationRun;
        /** Cancel an automation's runs, and ignore its triggers. Role: operator. */
        pause(request?: {name?: string}, node?: string): {};
        /** Resume a paused automation. Role: operator. */
        resume(request?: {name?: string}, node?: string): {};
        /** Remove an automation, and revoke its certificate. Role: operator. */
        remove(request?: {name?: string}, node?: string): {};
        /** Renew the lease of a run. Only its process can. Role: viewer. */
        renew(request?: {name?: string, token?: string}, node?: string): {stop: boolean};
        /** Report the end of a run. Only its process can. Role: viewer. */
        finish(request?: {name?: string, token?: string, state?: string, message?: string, output?: string}, node?: string): {};
    };
    readonly autonomy: {
        /** Let nodes run their last known workloads without a quorum. Role: admin. */
        enable(request?: {}, node?: string): {enabled: boolean, nodes: AutonomyNode[], warnings: string[]};
        /** Limit autonomy to the workloads that request it. Role: admin. */
        disable(request?: {}, node?: string): {enabled: boolean, nodes: AutonomyNode[], warnings: string[]};
        /** Get what each node runs without a quorum. Role: viewer. */
        status(request?: {}, node?: string): {enabled: boolean, nodes: AutonomyNode[], warnings: string[]};
    };
    readonly backup: {
        /** Set where backups go, and create the repository there. Role: admin. */
        setTarget(request?: {target?: string, password?: string, s3AccessKeyId?: string, s3SecretAccessKey?: string, s3Region?: string, caCertificate?: string, sshKey?: string, sshKnownHosts?: string}, node?: string): {};
        /** Forget the target and its secrets. The backups stay there. Role: admin. */
        disable(request?: {}, node?: string): {};
        /** Cancel the backup, verification or restore in progress. Role: admin. */
        cancel(request?: {}, node?: string): {};
        /** Change the schedule, retention or volumes of backups. Role: admin. */
        schedule(request?: {schedule?: string, volumes?: string, keepLast?: number, keepDaily?: number, keepWeekly?: number, keepMonthly?: number}, node?: string): BackupStatus;
        /** Get the settings and state of backups. Role: viewer. */
        status(request?: {}, node?: string): BackupStatus;
        /** List the backups, oldest first. Role: viewer. */
        list(request?: {}, node?: string): {items: Backup[]} & Iterable<Backup>;
        /** Take a backup now. Role: operator. */
        create(request: {}, onLine: (line: {message: string, backup?: Backup, objects?: {restored: string[], skipped: string[]}}) => void, node?: string): Work<{message: string, backup?: Backup, objects?: {restored: string[], skipped: string[]}}>;
        /** Take a backup now. Role: operator. */
        create(request?: {}): ({message: string, backup?: Backup, objects?: {restored: string[], skipped: string[]}})[];
        /** Read a backup back and check it. Role: operator. */
        verify(request: {id?: string}, onLine: (line: {message: string, backup?: Backup, objects?: {restored: string[], skipped: string[]}}) => void, node?: string): Work<{message: string, backup?: Backup, objects?: {restored: string[], skipped: string[]}}>;
        /** Read a backup back and check it. Role: operator. */
        verify(request?: {id?: string}): ({message: string, backup?: Backup, objects?: {restored: string[], skipped: string[]}})[];
        /** Restore a volume from a backup. Role: admin. */
        restore(request: {id?: string, name?: string, node?: string, replace?: boolean}, onLine: (line: {message: string, backup?: Backup, objects?: {restored: string[], skipped: string[]}}) => void, node?: string): Work<{message: string, backup?: Backup, objects?: {restored: string[], skipped: string[]}}>;
        /** Restore a volume from a backup. Role: admin. */
        restore(request?: {id?: string, name?: string, node?: string, replace?: boolean}): ({message: string, backup?: Backup, objects?: {restored: string[], skipped: string[]}})[];
        /** Restore the missing objects and volumes of a namespace from a backup. Role: admin. */
        restoreNamespace(request: {id?: string, name?: string, as?: string, application?: string, node?: string}, onLine: (line: {message: string, backup?: Backup, objects?: {restored: string[], skipped: string[]}}) => void, node?: string): Work<{message: string, backup?: Backup, objects?: {restored: string[], skipped: string[]}}>;
        /** Restore the missing objects and volumes of a namespace from a backup. Role: admin. */
        restoreNamespace(request?: {id?: string, name?: string, as?: string, application?: string, node?: string}): ({message: string, backup?: Backup, objects?: {restored: string[], skipped: string[]}})[];
        /** Start a copy of an application from its newest backup, without a network, and remove it. Role: admin. */
        runDrill(request: {name?: string, schedule?: string, timeoutSeconds?: number, node?: string}, onLine: (line: {message: string, drill?: BackupDrill}) => void, node?: string): Work<{message: string, drill?: BackupDrill}>;
        /** Start a copy of an application from its newest backup, without a network, and remove it. Role: admin. */
        runDrill(request?: {name?: string, schedule?: string, timeoutSeconds?: number, node?: string}): ({message: string, drill?: BackupDrill})[];
        /** Set when an application's restore drill runs. Role: admin. */
        scheduleDrill(request?: {name?: string, schedule?: string, timeoutSeconds?: number, node?: string}, node?: string): BackupDrill;
        /** End a restore drill, and forget its schedule and result. Role: admin. */
        removeDrill(request?: {name?: string}, node?: string): {};
        /** List the restore drills and their results. Role: viewer. */
        drills(request?: {}, node?: string): {items: BackupDrill[]} & Iterable<BackupDrill>;
        /** List a directory of a volume in a backup, or without a name, the backup's volumes. Role: operator. */
        files(request: {id?: string, name?: string, path?: string, recursive?: boolean}, onLine: (line: {file?: {path: string, type: string, sizeBytes: number, mode: number, uid: number, gid: number, modified: Time}, stripComponents?: number, data?: TextOrBase64, backup?: string}) => void, node?: string): Work<{file?: {path: string, type: string, sizeBytes: number, mode: number, uid: number, gid: number, modified: Time}, stripComponents?: number, data?: TextOrBase64, backup?: string}>;
        /** List a directory of a volume in a backup, or without a name, the backup's volumes. Role: operator. */
        files(request?: {id?: string, name?: string, path?: string, recursive?: boolean}): ({file?: {path: string, type: string, sizeBytes: number, mode: number, uid: number, gid: number, modified: Time}, stripComponents?: number, data?: TextOrBase64, backup?: string})[];
        /** Read a file of a volume in a backup, or a directory as a tar archive. Role: operator. */
        readFile(request: {id?: string, name?: string, path?: string, recursive?: boolean}, onLine: (line: {file?: {path: string, type: string, sizeBytes: number, mode: number, uid: number, gid: number, modified: Time}, stripComponents?: number, data?: TextOrBase64, backup?: string}) => void, node?: string): Work<{file?: {path: string, type: string, sizeBytes: number, mode: number, uid: number, gid: number, modified: Time}, stripComponents?: number, data?: TextOrBase64, backup?: string}>;
        /** Read a file of a volume in a backup, or a directory as a tar archive. Role: operator. */
        readFile(request?: {id?: string, name?: string, path?: string, recursive?: boolean}): ({file?: {path: string, type: string, sizeBytes: number, mode: number, uid: number, gid: number, modified: Time}, stripComponents?: number, data?: TextOrBase64, backup?: string})[];
        /** Delete a backup, and free its space at the target. Role: admin. */
        delete(request: {id?: string} & Consent, onLine: (line: {message: string, backup?: Backup, objects?: {restored: string[], skipped: string[]}}) => void, node?: string): Work<{message: string, backup?: Backup, objects?: {restored: string[], skipped: string[]}}>;
        /** Delete a backup, and free its space at the target. Role: admin. */
        delete(request?: {id?: string} & Consent): ({message: string, backup?: Backup, objects?: {restored: string[], skipped: string[]}})[];
    };
    readonly certificate: {
        /** Replace the issuer of the ingress's certificates. Role: admin. */
        setIssuer(request?: {kind?: string, server?: string, email?: string, acceptTerms?: boolean, serverCa?: string, dnsProvider?: string, dnsCredentials?: Record<string, string>, dnsResolvers?: string[], skipPropagationCheck?: boolean}, node?: string): CertificateIssuer;
        /** Get the issuer, and the CA of the cluster's own. Role: viewer. */
        issuer(request?: {}, node?: string): CertificateIssuer;
        /** List the certificates that routes name. Role: viewer. */
        list(request?: {}, node?: string): {items: TlsCertificate[]} & Iterable<TlsCertificate>;
        /** Request the renewal of [NAMESPACE/]SECRET now. Role: operator. */
        renew(request?: {name?: string}, node?: string): {};
    };
    readonly channel: {
        /** List the update channels. Role: viewer. */
        list(request?: {}, node?: string): {revision: number, items: UpdateChannel[]} & Iterable<UpdateChannel>;
        /** Create a channel, or change its version. Role: admin. */
        set(request?: {name?: string, version?: string, next?: string, upstream?: string}, node?: string): UpdateChannel;
        /** Offer a channel's version on the next channel. Role: admin. */
        promote(request?: {name?: string, to?: string, version?: string, force?: boolean}, node?: string): UpdateChannel;
        /** Remove a custom channel. Role: admin. */
        remove(request?: {name?: string}, node?: string): {};
    };
    readonly cloudconfig: {
        /** Validate user data and list what it would do. Role: viewer. */
        preview(request?: {node?: string, text?: string}, node?: string): {findings: {line: number, severity: string, message: string}[], steps: {kind: string, target: string, summary: string, content: string}[], appliesOnce: boolean};
        /** List the keys of a cloud-config. Role: viewer. */
        keys(request?: {}, node?: string): {items: {path: string, type: string, variable: string}[]} & Iterable<{path: string, type: string, variable: string}>;
        /** Get the user data that a node boots with. Role: admin. */
        get(request?: {node?: string}, node?: string): {path: string, text: string};
        /** Replace the user data that a node boots with, or apply an Ignition or Butane config once. Role: admin. */
        set(request?: {node?: string, text?: string, apply?: boolean, skipMissingUnits?: boolean}, node?: string): {path: string, text: string, findings: {line: number, severity: string, message: string}[], appliedOnce: boolean};
    };
    readonly cluster: {
        /** Create a token for joining or pairing. Role: admin. */
        token(request?: {kind?: string, role?: string, ttl?: number, name?: string, reusable?: boolean}, node?: string): {token: string, expires: Time};
        /** Get the state of applications, services, units and nodes. Role: viewer. */
        states(request?: {kind?: string, application?: string, object?: string}, node?: string): {items: ObjectState[]} & Iterable<ObjectState>;
        /** List the running operations, with what they take down. Role: viewer. */
        work(request?: {}, node?: string): {items: PlannedWork[]} & Iterable<PlannedWork>;
        /** Get the cluster's problems, with causes and remedies. Role: viewer. */
        health(request?: {}, node?: string): {status: string, problems: HealthProblem[], time: Time, advice: HealthProblem[], incidents: Incident[]};
        /** Get whether the node is in contact with a quorum. Role: viewer. */
        quorum(request?: {}, node?: string): QuorumStatus;
    };
    readonly container: {
        /** List the containers of all nodes. Role: viewer. */
        list(request?: {}, node?: string): {items: Container[], warnings: string[]} & Iterable<Container>;
        /** Find a container by its name or ID. Role: viewer. */
        get(request?: {name?: string, node?: string}, node?: string): Container;
        /** Create and start a container. Role: operator. */
        run(request?: {image?: string, node?: string, name?: string, runtime?: string, command?: string[], entrypoint?: string[], environment?: string[], volumes?: string[], ports?: string[], network?: string, user?: string, workingDirectory?: string, hostname?: string, memoryBytes?: number, cpuMillicores?: number, maxProcesses?: number, readOnly?: boolean, restart?: string, pull?: string, attach?: boolean}, node?: string): Container;
        /** Start, stop, pause or remove a container. Role: operator. */
        act(request?: {verb?: string, name?: string, node?: string, timeoutSeconds?: number, force?: boolean}, node?: string): {};
        /** Get a container's configuration. Role: operator. */
        inspect(request?: {name?: string, node?: string}, node?: string): {container: Container, json: string};
        /** Stream a container's output. Role: viewer. */
        logs(request: {name?: string, node?: string, tail?: number, follow?: boolean}, onLine: (line: {out: string, err: string, exitCode?: number}) => void, node?: string): Stoppable | Work<{out: string, err: string, exitCode?: number}>;
        /** Stream a container's output. Role: viewer. */
        logs(request?: {name?: string, node?: string, tail?: number, follow?: boolean}): ({out: string, err: string, exitCode?: number})[];
        /** Stream the exact output of a container run with `attach`. Role: operator. */
        attach(request: {name?: string, node?: string}, onLine: (line: {out: TextOrBase64, err: TextOrBase64, exitCode?: number}) => void, node?: string): Stoppable;
        /** Run a command in a container. Role: operator. */
        exec(request: {name?: string, node?: string, command?: string[], environment?: string[], user?: string, input?: boolean, terminal?: boolean, columns?: number, rows?: number}, onLine: (line: {out: string, err: string, exitCode?: number}) => void, node?: string): Work<{out: string, err: string, exitCode?: number}>;
        /** Run a command in a container. Role: operator. */
        exec(request?: {name?: string, node?: string, command?: string[], environment?: string[], user?: string, input?: boolean, terminal?: boolean, columns?: number, rows?: number}): ({out: string, err: string, exitCode?: number})[];
    };
    readonly doctor: {
        /** Read the node's clock. Role: viewer. */
        clock(request?: {}, node?: string): {wallUs: number};
        /** Inspect the node, and attach a probe pod for 30 seconds. Role: operator. */
        open(request?: {}, node?: string): {listeners: {protocol: string, address: string, port: number}[], disk: {path: string, availableBytes: number, totalBytes: number, freeInodes: number, syncMs: number, error: string}, pod: {id: string, unavailable: string, error: string, address: string, port: number, mtu: number, hasOverlay: boolean, isForwardingBlocked: boolean}, serviceAddress: string, dnsAddress: string, firewallCommands: string[]};
        /** Probe addresses from the node and its probe pod. Role: operator. */
        probe(request?: {id?: string, targets?: {kind?: string, address?: string, port?: number, expected?: string}[]}, node?: string): {items: {error: string, largestPacket: number}[]} & Iterable<{error: string, largestPacket: number}>;
        /** Remove a probe pod. Role: operator. */
        close(request?: {id?: string}, node?: string): {};
    };
    readonly encryption: {
        /** Get the state of encryption at rest on each voter. Role: viewer. */
        status(request?: {}, node?: string): {items: EncryptionStatus[]} & Iterable<EncryptionStatus>;
        /** Start encrypting the secrets in the store. Role: admin. */
        enable(request?: {}, node?: string): EncryptionStatus;
        /** Start encrypting all secrets with a new key. Role: admin. */
        rotate(request?: {}, node?: string): EncryptionStatus;
    };
    readonly fleet: {
        /** Rebalance now, or set the policy. Role: operator. */
        rebalance(request?: {act?: string, threshold?: number, pause?: number}, node?: string): Partial<FleetTask>;
        /** Preview a drain, rollout or rebalance. Role: viewer. */
        plan(request?: {id?: string, text?: string}, node?: string): FleetTask;
        /** Cancel a task. Role: operator. */
        cancel(request?: {id?: string}, node?: string): FleetTask;
        /** Send a GET to fleet's HTTP API. Role: viewer. */
        read(request?: {path?: string}, node?: string): {status: number, body: string};
        /** Send a change to fleet's HTTP API. Role: operator. */
        write(request?: {path?: string, method?: string, body?: string}, node?: string): {status: number, body: string};
    };
    readonly group: {
        /** List the update groups and their rollouts. Role: viewer. */
        list(request?: {}, node?: string): {revision: number, items: UpdateGroup[]} & Iterable<UpdateGroup>;
        /** Create an update group, or change its channel or policy. Role: admin. */
        set(request?: {name?: string, channel?: string, canary?: number, maxParallel?: number, maxPerPeriod?: number, periodSeconds?: number, officeHours?: boolean, timeZone?: string, maxFailures?: number, timeoutSeconds?: number}, node?: string): UpdateGroup;
        /** Pin a group to a version, or unpin it. Role: admin. */
        pin(request?: {name?: string, version?: string, allowDowngrade?: boolean}, node?: string): UpdateGroup;
        /** Pause a group's rollout. Role: operator. */
        pause(request?: {name?: string}, node?: string): UpdateGroup;
        /** Resume a paused, halted or cancelled rollout. Role: operator. */
        resume(request?: {name?: string}, node?: string): UpdateGroup;
        /** Cancel a group's rollout. Role: operator. */
        cancel(request?: {name?: string}, node?: string): UpdateGroup;
        /** Remove a custom update group. Role: admin. */
        remove(request?: {name?: string}, node?: string): {};
    };
    readonly hosts: {
        /** List the pending updates of each node's packages. Role: viewer. */
        list(request?: {}, node?: string): {items: HostUpdate[]} & Iterable<HostUpdate>;
        /** Get the policy for the hosts' packages, and the last rollout. Role: viewer. */
        status(request?: {}, node?: string): {policy: HostPolicy, rollout: HostRollout};
        /** Set which packages of the hosts are updated, and when. Role: admin. */
        setPolicy(request?: {scope?: string, windowStart?: string, windowLength?: string}, node?: string): HostPolicy;
        /** Start updating the hosts' packages now. Role: admin. */
        run(request?: {scope?: string}, node?: string): HostRollout;
        /** Try again on the node at which the rollout has halted. Role: admin. */
        resume(request?: {}, node?: string): HostRollout;
        /** End the rollout. An installation that runs is completed. Role: admin. */
        cancel(request?: {}, node?: string): HostRollout;
    };
    readonly image: {
        /** List the images of all nodes. Role: viewer. */
        list(request?: {}, node?: string): {items: Image[], warnings: string[]} & Iterable<Image>;
        /** Pull an image from its registry. Role: operator. */
        pull(request: {name?: string, node?: string, runtime?: string}, onLine: (line: {message: string, doneBytes: number, totalBytes: number, names: string[], warnings: string[]}) => void, node?: string): Work<{message: string, doneBytes: number, totalBytes: number, names: string[], warnings: string[]}>;
        /** Pull an image from its registry. Role: operator. */
        pull(request?: {name?: string, node?: string, runtime?: string}): ({message: string, doneBytes: number, totalBytes: number, names: string[], warnings: string[]})[];
        /** Distribute an image archive to every node. Role: operator. */
        import(request: {name?: string, sizeBytes?: number}, onLine: (line: {message: string, doneBytes: number, totalBytes: number, names: string[], warnings: string[]}) => void, node?: string): Work<{message: string, doneBytes: number, totalBytes: number, names: string[], warnings: string[]}>;
        /** Distribute an image archive to every node. Role: operator. */
        import(request?: {name?: string, sizeBytes?: number}): ({message: string, doneBytes: number, totalBytes: number, names: string[], warnings: string[]})[];
        /** Remove an image. Returns what was removed. Role: operator. */
        remove(request?: {name?: string, node?: string, runtime?: string}, node?: string): {items: Image[], warnings: string[]} & Iterable<Image>;
        /** Remove the native runtime's unused pulled images. Role: operator. */
        prune(request?: {node?: string}, node?: string): {items: Image[], warnings: string[]} & Iterable<Image>;
        /** Set the native runtime's credentials for a registry. Role: admin. */
        login(request?: {name?: string, username?: string, password?: string}, node?: string): {};
    };
    readonly ingress: {
        /** Route a domain to a machine outside the cluster. Role: admin. */
        forward(request?: {host?: string, target?: string, via?: string[], httpOnly?: boolean, options?: Record<string, string>}, node?: string): {};
        /** Remove a route that ingress.forward has made. Role: admin. */
        unforward(request?: {host?: string}, node?: string): {};
        /** Start or change the ingress, and wait up to 20 s for it. Role: admin. */
        enable(request?: {nodes?: string[], address?: string, httpPort?: number, httpsPort?: number, classes?: string[], trustedProxies?: string[], proxyProtocol?: boolean, ipv6?: boolean}, node?: string): {settings: IngressSettings, nodes: IngressNode[], ready: boolean, warnings: string[], classes: string[], trustedProxies: string[], proxyProtocol: boolean, ipv6?: boolean};
        /** Stop the ingress. Ingresses and Secrets are kept. Role: admin. */
        disable(request?: {}, node?: string): {};
        /** Get the ingress's settings and its state on each node. Role: viewer. */
        status(request?: {}, node?: string): {settings: IngressSettings, nodes: IngressNode[], ready: boolean, warnings: string[], classes: string[], trustedProxies: string[], proxyProtocol: boolean, ipv6?: boolean};
        /** List the routes of Ingresses and units. Role: viewer. */
        routes(request?: {}, node?: string): {items: IngressRoute[]} & Iterable<IngressRoute>;
        /** Get the requests, errors and latency of the routes. Role: viewer. */
        traffic(request?: {}, node?: string): {items: {routes: string, requests: number, clientErrors: number, serverErrors: number, latencyMs: number}[], warnings: string[]} & Iterable<{routes: string, requests: number, clientErrors: number, serverErrors: number, latencyMs: number}>;
    };
    readonly journal: {
        /** List the boots, oldest first. Role: viewer. */
        boots(request?: {}, node?: string): {items: JournalBoot[]} & Iterable<JournalBoot>;
        /** Get the journal's disk usage. Role: viewer. */
        usage(request?: {}, node?: string): {bytes: number};
        /** Remove archived journal files. Role: operator. */
        vacuum(request?: {rotate?: boolean, size?: number, files?: number, age?: number} & Consent, node?: string): {files: string[], bytes: number};
        /** List the distinct values of a field. Role: viewer. */
        values(request?: {field?: string}, node?: string): {items: string[], more: boolean} & Iterable<string>;
    };
    readonly kube: {
        /** Get the port and the CA of this node's Kubernetes API. Role: viewer. */
        endpoint(request?: {}, node?: string): {port: number, serverName: string, authority: string, active: boolean};
    };
    readonly kv: {
        /** Get the revision and size of the v3 keyspace. Role: viewer. */
        status(request?: {}, node?: string): {enabled: boolean, revision: number, compactRevision: number, keys: number, leases: number, watchers: number, bytes: number, noSpace: boolean};
        /** Get one page of v3 keys, with up to 64 KiB of each value. Role: viewer. */
        list(request?: {key?: string, prefix?: boolean, after?: string, revision?: number}, node?: string): {items: KvEntry[], more: boolean, revision: number} & Iterable<KvEntry>;
        /** Stream a revision number, then whole v3 keys at that revision. Role: viewer. */
        read(request: {key?: string, prefix?: boolean, after?: string, revision?: number}, onLine: (line: {revision: number} | KvEntry) => void, node?: string): Work<{revision: number} | KvEntry>;
        /** Stream a revision number, then whole v3 keys at that revision. Role: viewer. */
        read(request?: {key?: string, prefix?: boolean, after?: string, revision?: number}): ({revision: number} | KvEntry)[];
        /** List v3 leases. Role: viewer. */
        leases(request?: {id?: string}, node?: string): {items: {id: string, ttl: number, grantedTtl: number}[], more: boolean} & Iterable<{id: string, ttl: number, grantedTtl: number}>;
        /** Set a v3 key. Role: operator. */
        put(request?: {key?: string, value?: string}, node?: string): {};
    };
    readonly mesh: {
        /** Get the mesh's members and links. Role: viewer. */
        status(request?: {}, node?: string): {members: {version: number, machineId: string, name: string, publicKey: string, address: string, formerAddress: string, outside: string[], local: string[], site: string}[], links: MeshLink[], warnings: string[]};
        /** Admit a machine's key to the mesh, so that it can join. Role: admin. */
        enroll(request?: {version?: number, machineId?: string, name?: string, publicKey?: string, address?: string, formerAddress?: string, outside?: string[], local?: string[], site?: string}, node?: string): {members: {version: number, machineId: string, name: string, publicKey: string, address: string, formerAddress: string, outside: string[], local: string[], site: string}[], voters: string[], clusterId: string};
        /** Take the next step of moving the nodes onto the mesh. Role: admin. */
        enable(request?: {network?: string} & Consent, node?: string): {step: string};
    };
    readonly metrics: {
        /** Get the usage history of a node or workload. Role: viewer. */
        history(request?: {node?: string, kind?: string, name?: string, stepSeconds?: number, rangeSeconds?: number}, node?: string): {end: Time, stepSeconds: number, series: {name: string, values: number[]}[], sharedHost: string, cpuCapacityMillicores: number, memoryCapacityBytes: number, diskCapacityBytes: number, nodes: number, warnings: string[], rangeSeconds: number};
        /** Get the usage history, summed over all nodes. Role: viewer. */
        cluster(request?: {rangeSeconds?: number}, node?: string): {end: Time, stepSeconds: number, series: {name: string, values: number[]}[], sharedHost: string, cpuCapacityMillicores: number, memoryCapacityBytes: number, diskCapacityBytes: number, nodes: number, warnings: string[], rangeSeconds: number};
        /** List the current usage of all nodes. Role: viewer. */
        nodes(request?: {}, node?: string): {items: NodeUsage[], warnings: string[]} & Iterable<NodeUsage>;
    };
    readonly monitoring: {
        /** Get the state of metrics and log forwarding. Role: viewer. */
        status(request?: {}, node?: string): {settings: MonitoringSettings, nodes: MonitoringNode[], warnings: string[]};
        /** Serve Prometheus metrics on every node. Role: admin. */
        enableMetrics(request?: {port?: number, rotate?: boolean}, node?: string): {files: Record<string, string>};
        /** Close the metrics port and void its credentials. Role: admin. */
        disableMetrics(request?: {}, node?: string): {};
        /** Forward workload logs to the journal or to syslog. Role: admin. */
        enableLogs(request?: {target?: string, ca?: string}, node?: string): {};
        /** Stop forwarding workload logs. Role: admin. */
        disableLogs(request?: {}, node?: string): {};
    };
    readonly network: {
        /** Switch the running pod network to another back end. Role: admin. */
        setBackend(request?: {name?: string, force?: boolean, needsKernel?: boolean}, node?: string): {config: string, nodes: OverlayNode[], leases: SubnetLease[], warnings: string[]};
        /** Start the pod network on all nodes, now and at every boot. Role: admin. */
        enable(request?: {podNetwork?: string}, node?: string): {config: string, nodes: OverlayNode[], leases: SubnetLease[], warnings: string[]};
        /** Get the overlay's configuration, nodes and leases. Role: viewer. */
        status(request?: {}, node?: string): {config: string, nodes: OverlayNode[], leases: SubnetLease[], warnings: string[]};
        /** Send probes between the nodes across the overlay. Role: viewer. */
        test(request?: {node?: string}, node?: string): {items: {from: string, to: string, reachable: boolean, roundTripUs: number, error: string}[]} & Iterable<{from: string, to: string, reachable: boolean, roundTripUs: number, error: string}>;
        /** Find out whether network policy allows a connection. Role: viewer. */
        check(request?: {from?: string, to?: string, port?: string}, node?: string): {allowed: boolean, from: string, to: string, egress: {allowed: boolean, rule: string}, ingress: {allowed: boolean, rule: string}, warnings: string[]};
        /** List the pods and containers whose traffic is filtered. Role: viewer. */
        policy(request?: {}, node?: string): {items: PolicyEndpoint[], warnings: string[]} & Iterable<PolicyEndpoint>;
    };
    readonly node: {
        /** List the nodes. Role: viewer. */
        list(request?: {}, node?: string): {revision: number, items: Node[]} & Iterable<Node>;
        /** Remove a node from the cluster. Role: admin. */
        remove(request?: {nodeId?: string} & Consent, node?: string): {};
        /** Mark a node unschedulable. Role: operator. */
        cordon(request?: {nodeId?: string}, node?: string): FleetTask;
        /** Mark a node schedulable. Role: operator. */
        uncordon(request?: {nodeId?: string}, node?: string): FleetTask;
        /** Cordon a node and move its units. Role: operator. */
        drain(request?: {nodeId?: string, deadline?: number, atOnce?: number, force?: boolean} & Consent, node?: string): FleetTask;
        /** List the sites that are interrupted if the node goes away. Role: viewer. */
        sites(request?: {nodeId?: string}, node?: string): {items: {site: string, application: string, cause: string, isEntrance: boolean, stranded: string[]}[]} & Iterable<{site: string, application: string, cause: string, isEntrance: boolean, stranded: string[]}>;
        /** Open an interactive shell on a node or inside a unit. Role: admin. */
        shell(request: {unit?: string, user?: string, terminalType?: string, columns?: number, rows?: number}, onLine: (line: UnitRunNews) => void, node?: string): Stoppable;
        /** List how people reach each node, the connected one first. Role: viewer. */
        addresses(request?: {votersOnly?: boolean}, node?: string): {items: {nodeId: string, name: string, address: string, controlPort: number, worker: boolean, onMesh: boolean, outside: string[], direct: string[]}[]} & Iterable<{nodeId: string, name: string, address: string, controlPort: number, worker: boolean, onMesh: boolean, outside: string[], direct: string[]}>;
        /** List the running and installed versions of present nodes. Role: viewer. */
        versions(request?: {}, node?: string): {items: {nodeId: string, agent: string, unitEngine: string, installed: string}[]} & Iterable<{nodeId: string, agent: string, unitEngine: string, installed: string}>;
        /** List what stops and what is lost if a node fails now. Role: viewer. */
        risks(request?: {nodeId?: string}, node?: string): {items: {subject: string, effect: string, message: string}[]} & Iterable<{subject: string, effect: string, message: string}>;
        /** Demote a voter to worker. Role: admin. */
        demote(request?: {nodeId?: string}, node?: string): {};
    };
    readonly nodeoutside: {
        /** Store this node's outside addresses, which apply once its agent restarts. Role: admin. */
        set(request?: {hosts?: string[]}, node?: string): {hosts: string[]};
    };
    readonly nodeunit: {
        /** Get a unit's state and processes. Role: viewer. */
        status(request?: {name?: string}, node?: string): {unit: NodeUnit, properties: Record<string, string>, processes: NodeProcess[], use: UnitUse, lines: JournalLine[]};
        /** Get dependencies and start times. Role: viewer. */
        links(request?: {names?: string[]}, node?: string): {items: UnitLinks[]} & Iterable<UnitLinks>;
        /** Run a verb of systemctl. Role: operator. */
        act(request?: {verb?: string, name?: string, wait?: boolean}, node?: string): {job?: string, result?: string, changes?: {type: string, path: string, target: string}[], hasInstall?: boolean};
        /** Cancel a job. Role: operator. */
        cancel(request?: {job?: string}, node?: string): {};
        /** Signal a unit's processes. Role: operator. */
        kill(request?: {name?: string, signal?: string, pid?: number, whom?: string}, node?: string): {};
        /** Get a unit's file and drop-ins. Role: viewer. */
        files(request?: {name?: string}, node?: string): {name: string, files: UnitText[], override: UnitText, full: UnitText};
        /** Write a unit file or drop-in. Role: operator. */
        save(request?: {name?: string, full?: boolean, text?: string, sum?: string, reload?: boolean}, node?: string): {file: UnitText};
        /** Set properties of a unit. Role: operator. */
        set(request?: {name?: string, settings?: string[], runtime?: boolean}, node?: string): {};
        /** Run a command as a transient unit. Role: operator. */
        run(request: Partial<UnitRun>, onLine: (line: UnitRunNews) => void, node?: string): Work<UnitRunNews>;
        /** Run a command as a transient unit. Role: operator. */
        run(request?: Partial<UnitRun>): (UnitRunNews)[];
    };
    readonly pod: {
        /** List the nodes that may have logs of a namespace. Role: viewer. */
        logNodes(request?: {ns?: string}, node?: string): {items: {id: string, hasPods: boolean, isDown: boolean}[]} & Iterable<{id: string, hasPods: boolean, isDown: boolean}>;
        /** Read a page of one node's logs of workloads, also of past pods. Role: viewer. */
        logs(request?: {ns?: string, workloads?: string[], pods?: string[], node?: string, sinceUs?: number, untilUs?: number, cursor?: string, includesCursor?: boolean, newestFirst?: boolean, limit?: number}, node?: string): {lines: {timeUs: number, pod: string, text: string}[], cursor: string, isLast: boolean};
    };
    readonly ports: {
        /** List the ports that other machines can reach, and who may. Role: viewer. */
        open(request?: {}, node?: string): {items: {id: string, nodeName: string, protocol: string, port: number, addresses: string[], from: string[], reason: string}[], warnings: string[]} & Iterable<{id: string, nodeName: string, protocol: string, port: number, addresses: string[], from: string[], reason: string}>;
    };
    readonly raft: {
        /** Get every member's Raft status. Role: viewer. */
        status(request?: {}, node?: string): {revision: number, items: RaftStatus[]} & Iterable<RaftStatus>;
        /** Promote a learner or a worker to voter. Role: admin. */
        promote(request?: {nodeId?: string}, node?: string): {};
        /** Transfer leadership. Role: operator. */
        transfer(request?: {nodeId?: string}, node?: string): {nodeId: string};
    };
    readonly rebootlock: {
        /** Get the reboot lock. Role: viewer. */
        get(request?: {group?: string}, node?: string): RebootSlots;
        /** Acquire a reboot slot. Role: operator. */
        lock(request?: {group?: string, holder?: string}, node?: string): {holder: string, fence: number};
        /** Release a reboot slot. Role: operator. */
        unlock(request?: {group?: string, holder?: string}, node?: string): RebootSlots;
        /** Set the number of reboot slots. Role: operator. */
        setMax(request?: {group?: string, max?: number}, node?: string): {old: number, lock: RebootSlots};
        /** Acquire a slot, then reboot the node. Role: admin. */
        reboot(request?: {group?: string, delay?: number}, node?: string): {};
        /** List the reboot locks with their holders and queues. Role: viewer. */
        queues(request?: {}, node?: string): {revision: number, items: RebootQueue[]} & Iterable<RebootQueue>;
    };
    readonly release: {
        /** Get the release feed, and the versions that are available. Role: viewer. */
        feed(request?: {}, node?: string): {state: string, reason: string, url: string, channel: string, hasOwnKey: boolean, checked: Time, expires: Time, oldestVersion: string, releases: {version: string, notes: string, minimumVersion: string, needsAdmin: boolean, files: {name: string, sha256: string}[]}[], holdReason: string};
        /** Set, change or remove the release feed, and check it now. Role: admin. */
        setFeed(request?: {url?: string, channel?: string, key?: string}, node?: string): {state: string, reason: string, url: string, channel: string, hasOwnKey: boolean, checked: Time, expires: Time, oldestVersion: string, releases: {version: string, notes: string, minimumVersion: string, needsAdmin: boolean, files: {name: string, sha256: string}[]}[], holdReason: string};
        /** Upload a release, and offer it on a channel. Role: admin. */
        publish(request: {sizeBytes?: number, channel?: string, version?: string, board?: string}, onLine: (line: {message: string, doneBytes: number, release?: Release}) => void, node?: string): Work<{message: string, doneBytes: number, release?: Release}>;
        /** Upload a release, and offer it on a channel. Role: admin. */
        publish(request?: {sizeBytes?: number, channel?: string, version?: string, board?: string}): ({message: string, doneBytes: number, release?: Release})[];
        /** Offer a package version, which nodes install with apt. Role: admin. */
        publishPackage(request?: {version?: string, channel?: string}, node?: string): Release;
        /** List the releases. Role: viewer. */
        list(request?: {}, node?: string): {revision: number, items: Release[]} & Iterable<Release>;
        /** Remove a release that no channel or group uses. Role: admin. */
        remove(request?: {version?: string, board?: string}, node?: string): {};
        /** Stop offering a release on every channel. Role: admin. */
        withdraw(request?: {version?: string}, node?: string): {items: UpdateChannel[]} & Iterable<UpdateChannel>;
    };
    readonly sso: {
        /** Get the settings of single sign-on. Role: admin. */
        get(request?: {}, node?: string): {provider: {issuer: string, clientId: string, clientSecret?: string, ca?: string, scopes: string, nameClaim: string, groupsClaim: string, hours: number}, grants: {group: string, role: string, namespaces: string[]}[]};
        /** Set the OpenID Connect provider. Role: admin. */
        set(request?: {issuer?: string, clientId?: string, clientSecret?: string, ca?: string, scopes?: string, nameClaim?: string, groupsClaim?: string, hours?: number}, node?: string): {notes: string[]};
        /** Set the role of one of the provider's groups. Role: admin. */
        grant(request?: {group?: string, role?: string, namespaces?: string[]}, node?: string): {};
        /** Turn single sign-on off, and end all of its sessions. Role: admin. */
        disable(request?: {}, node?: string): {};
    };
    readonly store: {
        /** Move the cluster's data to an external etcd. Role: admin. */
        migrate(request?: {etcd?: Record<string, string>} & Consent, node?: string): {keys: number, bytes: number, index: number, prefix: string, settingsFile: string};
        /** Get a key or one page of a directory. Role: viewer. */
        get(request?: {key?: string, recursive?: boolean, sorted?: boolean, quorum?: boolean, after?: string}, node?: string): {entry: StoreEntry, children: StoreEntry[], more?: boolean, index: number};
        /** Stream a key or directory of any size. Role: viewer. */
        read(request: {key?: string, recursive?: boolean, quorum?: boolean}, onLine: (line: {entry: StoreEntry, index: number}) => void, node?: string): Work<{entry: StoreEntry, index: number}>;
        /** Stream a key or directory of any size. Role: viewer. */
        read(request?: {key?: string, recursive?: boolean, quorum?: boolean}): ({entry: StoreEntry, index: number})[];
        /** Set a key or create a directory. Role: operator. */
        set(request?: {key?: string, value?: string, ttl?: number, dir?: boolean, recursive?: boolean, prevValue?: string, prevIndex?: number, prevExist?: boolean}, node?: string): {action: string, entry: StoreEntry, index: number, previous?: StoreEntry};
        /** Delete a key or directory. Role: operator. */
        delete(request?: {key?: string, value?: string, ttl?: number, dir?: boolean, recursive?: boolean, prevValue?: string, prevIndex?: number, prevExist?: boolean}, node?: string): {action: string, entry: StoreEntry, index: number, previous?: StoreEntry};
        /** Stream the recent events of a key. Role: viewer. */
        history(request: {key?: string, recursive?: boolean}, onLine: (line: {from: number, to: number} | {action: string, entry: StoreEntry, index: number, previous?: StoreEntry}) => void, node?: string): Work<{from: number, to: number} | {action: string, entry: StoreEntry, index: number, previous?: StoreEntry}>;
        /** Stream the recent events of a key. Role: viewer. */
        history(request?: {key?: string, recursive?: boolean}): ({from: number, to: number} | {action: string, entry: StoreEntry, index: number, previous?: StoreEntry})[];
        /** Stream the events of a key. Role: viewer. */
        watch(request: {key?: string, recursive?: boolean, after?: number}, onLine: (line: {action: string, entry: StoreEntry, index: number, previous?: StoreEntry}) => void, node?: string): Stoppable;
    };
    readonly token: {
        /** List the worker tokens. Role: admin. */
        list(request?: {}, node?: string): {items: {id: string, name: string, created: Time, expires: Time, valid: boolean}[]} & Iterable<{id: string, name: string, created: Time, expires: Time, valid: boolean}>;
        /** Revoke a worker token. Role: admin. */
        revoke(request?: {id?: string}, node?: string): {};
    };
    readonly trace: {
        /** Stream the activity of a node's processes. Role: operator. */
        capture(request: {node?: string, filter?: string, sources?: string[]}, onLine: (line: {version: number, node: string, timeUs: number, intervalMs: number, sources: string[], unavailable: Record<string, string>, lost: number, records: {type: string, timeUs: number, cpu: number, pid: number, vpid: number, ppid: number, uid: number, name: string, command: string, container: string, containerId: string, target: string, result: number, cpuMs: number, bytes?: number}[]}) => void, node?: string): Stoppable;
    };
    readonly trash: {
        /** List what was deleted and can be restored. Role: operator. */
        list(request?: {}, node?: string): {items: TrashEntry[]} & Iterable<TrashEntry>;
        /** Restore an entry of the trash with its objects and data. Role: admin. */
        restore(request?: {name?: string, replace?: boolean, partial?: boolean}, node?: string): {name: string, restored: string[], notes: string[]};
        /** Delete entries of the trash permanently, and list them. Role: admin. */
        empty(request?: {name?: string, all?: boolean} & Consent, node?: string): {items: TrashEntry[]} & Iterable<TrashEntry>;
    };
    readonly unit: {
        /** Roll out a template or global unit. Role: operator. */
        rollout(request?: {name?: string, atOnce?: number, pause?: number, rollback?: boolean, text?: string, canary?: number, minHealthy?: number}, node?: string): FleetTask;
        /** Start a rollout that waits after its canaries. Role: operator. */
        canary(request?: {name?: string, atOnce?: number, pause?: number, rollback?: boolean, text?: string, canary?: number, minHealthy?: number}, node?: string): FleetTask;
        /** Continue a rollout beyond its canaries. Role: operator. */
        promote(request?: {name?: string}, node?: string): FleetTask;
        /** Return a rollout's units to their previous version. Role: operator. */
        rollback(request?: {name?: string}, node?: string): FleetTask;
        /** List fleet units. Role: viewer. */
        list(request?: {names?: string[]}, node?: string): {revision: number, items: Unit[]} & Iterable<Unit>;
        /** Store a unit file in the cluster. Role: operator. */
        submit(request?: {name?: string, text?: string, replace?: boolean, known?: string}, node?: string): {unit: Unit};
        /** Schedule a unit without starting it. Role: operator. */
        load(request?: {name?: string}, node?: string): {unit: Unit};
        /** Schedule and start a unit. Role: operator. */
        start(request?: {name?: string}, node?: string): {unit: Unit};
        /** Stop a unit. Role: operator. */
        stop(request?: {name?: string}, node?: string): {unit: Unit};
        /** Restart a unit, or start it if it is not running. Role: operator. */
        restart(request?: {name?: string}, node?: string): {unit: Unit};
        /** Stop and unschedule a unit. Role: operator. */
        unload(request?: {name?: string}, node?: string): {unit: Unit};
        /** Remove a unit from the cluster. Role: operator. */
        destroy(request?: {name?: string}, node?: string): {};
        /** Get a unit file. Role: viewer. */
        cat(request?: {name?: string}, node?: string): {text: string, hash: string};
        /** Get a unit's state and last log lines. Role: viewer. */
        status(request?: {name?: string}, node?: string): {unit: Unit, properties: Record<string, string>, lines: JournalLine[]};
        /** Validate a unit file. Role: viewer. */
        check(request?: {name?: string, text?: string}, node?: string): {diagnostics: UnitDiagnostic[]};
        /** Explain a unit's placement. Role: viewer. */
        explain(request?: {name?: string}, node?: string): Placement;
    };
    readonly update: {
        /** Queue a coordinated reboot, whatever the node's strategy and window. Role: admin. */
        reboot(request?: {node?: string}, node?: string): {};
        /** Cancel a node's pending reboot. Role: operator. */
        cancelReboot(request?: {node?: string}, node?: string): {};
        /** List the machines that have asked the update server. Role: viewer. */
        instances(request?: {}, node?: string): {revision: number, items: UpdateInstance[]} & Iterable<UpdateInstance>;
        /** Get the number of machines on each version over time. Role: viewer. */
        history(request?: {}, node?: string): {revision: number, items: VersionSample[]} & Iterable<VersionSample>;
        /** Get the update state of all nodes. Role: viewer. */
        status(request?: {}, node?: string): {items: NodeUpdate[], warnings: string[]} & Iterable<NodeUpdate>;
        /** Check for an update now. A download continues afterwards. Role: operator. */
        check(request?: {node?: string}, node?: string): NodeUpdate;
        /** Change a node's update.conf and apply it. Role: admin. */
        configure(request?: {node?: string, group?: string, server?: string, strategy?: string, windowStart?: string, windowLength?: string, lockGroup?: string, rateLimit?: string}, node?: string): NodeUpdate;
        /** Return to the version in the other slot. Role: admin. */
        rollback(request?: {node?: string, reboot?: boolean}, node?: string): NodeUpdate;
        /** Discard a staged update. Role: operator. */
        reset(request?: {node?: string, retry?: boolean}, node?: string): NodeUpdate;
    };
    readonly volume: {
        /** List the copies that are newer than the restored backup. Role: viewer. */
        survivors(request?: {}, node?: string): {items: {id: string, volume: string, state: string, message: string}[]} & Iterable<{id: string, volume: string, state: string, message: string}>;
        /** Make a surviving copy the data of a volume. Role: admin. */
        adopt(request?: {id?: string, into?: string}, node?: string): {};
        /** Set a surviving copy aside, and keep the backup's data. Role: admin. */
        decline(request?: {id?: string}, node?: string): {};
        /** List the volumes that are directories on nodes. Role: viewer. */
        list(request?: {}, node?: string): {items: LocalVolume[]} & Iterable<LocalVolume>;
        /** Start moving a volume, with its pods' other volumes. Role: operator. */
        move(request?: {name?: string, node?: string}, node?: string): LocalVolume;
        /** Cancel the requested move of a volume. Role: operator. */
        cancel(request?: {name?: string}, node?: string): {};
        /** Move the fenced copies of a volume to the trash, and list them. Role: admin. */
        prune(request?: {name?: string}, node?: string): {items: string[]} & Iterable<string>;
        /** Start converting a volume to two copies, or back. Role: operator. */
        replicate(request?: {name?: string, size?: string, undo?: boolean}, node?: string): {name: string};
        /** Continue with an outdated copy of a replicated volume. Role: admin. */
        acceptLoss(request?: {name?: string} & Consent, node?: string): {};
    };
}
// END GENERATED
