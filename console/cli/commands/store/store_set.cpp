// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/invocation.h"
#include "console/cli/core/store_answer.h"
#include "shared/os/text_file.h"

namespace qd::cli {
namespace {

constexpr qsizetype kMaxStdinBytes = 1 << 20; ///< a control frame cannot hold more

/// The value as a word, or what comes on stdin. nullopt: the usage was wrong.
std::optional<QByteArray> valueOf(Invocation &run)
{
    const Values &values = run.values();
    const bool piped = values.has(QStringLiteral("stdin"));
    const bool given = values.has(QStringLiteral("VALUE"));
    const bool dir = values.has(QStringLiteral("dir"));
    if (int(piped) + int(given) + int(dir) != 1) {
        run.wrongUsage(QStringLiteral("Specify exactly one of VALUE, --stdin and --dir."));
        return std::nullopt;
    }
    if (!piped)
        return values.text(QStringLiteral("VALUE")).toUtf8();
    const auto bytes = readStdinBytes(kMaxStdinBytes);
    if (!bytes) {
        run.fail(bytes.error());
        return std::nullopt;
    }
    return *bytes;
}

void set(Invocation &run)
{
    const Values &values = run.values();
    if (const QString conflict = conditionConflict(run.values()); !conflict.isEmpty())
        return run.wrongUsage(conflict);
    const auto value = valueOf(run);
    if (!value)
        return;
    const bool create = values.has(QStringLiteral("create"));
    if (create && values.has(QStringLiteral("update"))) {
        run.wrongUsage(QStringLiteral("--create and --update cannot be combined."));
        return;
    }
    session::StoreWrite request = conditionsOf(values);
    request.value = *value;
    request.dir = values.has(QStringLiteral("dir"));
    if (values.has(QStringLiteral("ttl")))
        request.ttl = values.number(QStringLiteral("ttl"), 0);
    if (create || values.has(QStringLiteral("update")))
        request.prevExist = !create;
    run.then(run.api().storeSet(request), [&run](const session::StoreAnswer &answer) {
        if (run.json())
            run.out().json(answerJson(answer));
        else if (answer.entry.dir)
            run.out().line(answer.entry.key + QLatin1Char('/'));
        else
            run.out().bytes(answer.entry.value + '\n');
        run.finish();
    });
}

} // namespace

QD_COMMAND(190)
Applet storeSetApplet()
{
    Applet applet;
    applet.words = QStringList{"store", "set"};
    applet.summary = "Set a key and print its new value.";
    applet.arguments = {
        {"KEY", "key path, e.g. /app/colour"},
        {"VALUE", "value to store", Argument::Count::Optional, true}};
    applet.options =
        QList<Option>{
            {"stdin", {}, "read the value verbatim from standard input"},
            {"dir", {}, "create a directory"},
            {"ttl", "SECONDS", "expire the key after SECONDS", {}, {}, true},
            {"create", {}, "only if the key does not exist"},
            {"update", {}, "only if the key exists"}} +
        conditionOptions();
    applet.examples = QStringList{
        "qdctl store set /app/colour blue", "qdctl store set /app/session x --ttl 30",
        "qdctl store set /app/colour green --if-value blue",
        "qdctl store set /app/logo --stdin <logo.png"};
    applet.exits = QStringList{"1 the condition was not met, or the request failed"};
    applet.run = set;
    return applet;
}

} // namespace qd::cli
