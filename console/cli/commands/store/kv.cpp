// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/api/methods/kv.h"
#include "console/cli/commands/store/exported_secrets.h"
#include "console/cli/core/invocation.h"
#include "console/cli/core/store_answer.h"
#include "console/cli/core/table.h"
#include "shared/os/text_file.h"
#include "shared/protocol/model/secret_keys.h"

#include <QJsonDocument>

namespace qd::cli {
namespace {

const QString kKvFormat = QStringLiteral("quarterdeck-kv");

api::KvRange kvRangeOf(const Invocation &run, const char *argument, bool isPrefix)
{
    const Values &values = run.values();
    return {
        values.text(argument).toUtf8(), isPrefix, values.text("after").toUtf8(),
        values.text("rev").toLongLong()};
}

void listKvKeys(Invocation &run)
{
    const auto page = run.call(api::kKvList, kvRangeOf(run, "PREFIX", true));
    run.then(page, [&run](const api::KvPage &found) {
        if (run.json()) {
            QJsonObject json = listJson(found.revision, found.items);
            json.insert("more", found.more);
            run.out().json(json);
            return run.finish();
        }
        Table table({"KEY", "CREATED", "MODIFIED", "VERSION", "BYTES", "LEASE"});
        for (const KvEntry &e : found.items)
            table.add({e.name, e.createRevision, e.modRevision, e.version, e.size, e.lease});
        table.print(run.out());
        if (found.more)
            run.out().note(QStringLiteral("More keys follow. Continue with --rev %1 --after KEY.")
                               .arg(found.revision));
        run.finish();
    });
}

void getKvKey(Invocation &run)
{
    const api::KvRange range = kvRangeOf(run, "KEY", false);
    if (isKvSecret(range.key.toStdString()))
        run.out().makePrivate();
    run.then(run.call(api::kKvList, range), [&run, range](const auto &page) {
        if (page.items.isEmpty())
            return run.fail({code::notFound, "Key not found: " + QString::fromUtf8(range.key)});
        // The page has only the beginning of a large value.
        const api::KvRange whole{range.key, false, {}, page.revision};
        const auto print = [&run](const QJsonObject &line) {
            const auto entry = codec::fromJson<KvEntry>(line);
            if (!entry || entry->key.isEmpty())
                return;
            if (run.json())
                run.out().json(line);
            else if (run.out().isTerminal())
                run.out().line(shownOnTerminal(entry->value));
            else
                run.out().bytes(entry->value + '\n');
        };
        followLines(run, session::openStream(run.client(), api::kKvRead, whole), print);
    });
}

void exportKvKeys(Invocation &run)
{
    const api::KvRange range = kvRangeOf(run, "PREFIX", true);
    const bool includesSecrets =
        run.values().has(kIncludeSecrets) || isKvSecret(range.key.toStdString());
    if (includesSecrets)
        run.out().makePrivate();

    const auto omitted = std::make_shared<QStringList>();
    QObject::connect(
        &run, &Invocation::finished, &run, [&run, omitted] { printOmittedSecrets(run, *omitted); });
    auto lines = session::openStream(run.client(), api::kKvRead, range);
    followLines(run, std::move(lines), [&run, includesSecrets, omitted](QJsonObject line) {
        const auto entry = codec::fromJson<KvEntry>(line);
        if (!includesSecrets && entry && isKvSecret(entry->key.toStdString()))
            return omitted->append(entry->name);
        if (!line.contains("key")) {
            line.insert("format", kKvFormat);
            line.insert("version", 1);
        }
        run.out().jsonLine(line);
    });
    run.onInterrupt([&run] { run.finish(exit_status::interrupted); });
}

Result<QList<KvEntry>> parseKvExport(const QByteArray &text)
{
    QList<KvEntry> entries;
    const QByteArrayList lines = text.trimmed().split('\n');
    for (qsizetype i = 0; i < lines.size(); ++i) {
        const QJsonObject json = QJsonDocument::fromJson(lines[i]).object();
        if (i == 0 && (json["format"] != kKvFormat || json["version"] != 1))
            return fail(code::badInput, "The file is not version 1 of `qdctl kv export`");
        if (i == 0)
            continue;
        const auto entry = codec::fromJson<KvEntry>(json);
        if (!entry || entry->key.isEmpty() || !json.contains("value"))
            return fail(code::badInput, QStringLiteral("Line %1 is not a key").arg(i + 1));
        entries.append(*entry);
    }
    return entries;
}

void putKvKeys(Invocation &run, const QList<KvEntry> &entries, qsizetype at)
{
    if (at == entries.size()) {
        run.out().line(QStringLiteral("written: %1").arg(at));
        return run.finish();
    }
    const auto put = run.call(api::kKvPut, {entries[at].key, entries[at].value});
    run.settle(put, [&run, entries, at](const Result<void> &written) {
        if (!written)
            return run.fail(written.error().during(QStringLiteral("Cannot write key %1 of %2, %3")
                                                       .arg(at + 1)
                                                       .arg(entries.size())
                                                       .arg(visible(entries[at].name))));
        run.showProgress({QStringLiteral("Importing keys")});
        putKvKeys(run, entries, at + 1);
    });
}

void importKvKeys(Invocation &run)
{
    auto entries = readTextFileOrStdin(run.values().text("FILE"), kMaxStoreExportBytes)
                       .and_then(parseKvExport);
    if (!entries)
        return run.fail(entries.error());
    const auto leased = entries->removeIf([](const KvEntry &e) { return !e.lease.isEmpty(); });
    run.out().line(QStringLiteral("%1 to write, %2 skipped because they have a lease")
                       .arg(entries->size())
                       .arg(leased));
    if (run.values().has("yes"))
        return putKvKeys(run, *entries, 0);
    run.out().note("Nothing was written. Add --yes to apply the changes.");
    run.finish();
}

void listKvLeases(Invocation &run)
{
    run.then(run.call(api::kKvLeases), [&run](const api::KvLeases &found) {
        Table table({"LEASE", "TTL", "GRANTED"});
        for (const api::KvLease &lease : found.items)
            table.add({lease.id, lease.ttl, lease.grantedTtl});
        run.json() ? run.out().json(api::toMap(found).toJsonObject()) : table.print(run.out());
        if (found.more)
            run.out().note("Only the leases that expire first are listed.");
        run.finish();
    });
}

void printKvStatus(Invocation &run)
{
    run.then(run.call(api::kKvStatus), [&run](const api::KvStatus &s) {
        Table table({"STATE", "REVISION", "COMPACTED", "KEYS", "LEASES", "BYTES"});
        const QString state = !s.enabled ? "unused" : s.noSpace ? "NOSPACE" : "in use";
        table.add({state, s.revision, s.compactRevision, s.keys, s.leases, s.bytes});
        run.json() ? run.out().json(api::toMap(s).toJsonObject()) : table.print(run.out());
        run.finish();
    });
}

} // namespace

QD_COMMAND(330)
QList<Applet> kvApplets()
{
    const Argument prefix{
        "PREFIX", "only keys that begin with it", Argument::Count::Optional, true};
    const Option revision{"rev", "N", "read revision N instead of the current one", {}, {}, true};
    return {
        {.words = {"kv", "status"},
         .summary = "Show the revision and size of the etcd v3 keyspace.",
         .examples = {"qdctl kv status"},
         .run = printKvStatus},
        {.words = {"kv", "ls"},
         .summary = "List one page of v3 keys.",
         .arguments = {prefix},
         .options = {revision, {"after", "KEY", "continue after KEY"}},
         .examples = {"qdctl kv ls /registry/pods/"},
         .run = listKvKeys},
        {.words = {"kv", "get"},
         .summary = "Print the value of a v3 key.",
         .arguments = {{"KEY", "the key"}},
         .options = {revision},
         .examples = {"qdctl kv get greeting --rev 7"},
         .run = getKvKey},
        {.words = {"kv", "leases"},
         .summary = "List the v3 leases and the seconds that they have left.",
         .examples = {"qdctl kv leases"},
         .run = listKvLeases},
        {.words = {"kv", "export"},
         .summary = "Print the v3 keys of one revision as JSON lines for `kv import`.",
         .details = "Keys that contain /secrets/ are named and omitted, unless PREFIX contains it.",
         .arguments = {prefix},
         .options = {revision, includeSecretsOption()},
         .examples = {"qdctl kv export /app/"},
         .json = false,
         .run = exportKvKeys},
        {.words = {"kv", "import"},
         .summary = "Check a v3 export, or write its keys with --yes.",
         .details = "Existing keys are overwritten. Keys with a lease are skipped.",
         .arguments = {{"FILE", "file written by `kv export`, or - for standard input"}},
         .options = {{"yes", {}, "write the keys", QLatin1Char('y')}},
         .examples = {"qdctl kv import app.jsonl --yes"},
         .json = false,
         .run = importKvKeys}};
}

} // namespace qd::cli
