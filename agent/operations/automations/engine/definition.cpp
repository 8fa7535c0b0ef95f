// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/automations/engine/definition.h"

#include "shared/base/git_url.h"
#include "shared/base/host_port.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/formats/unitfile/calendar.h"
#include "shared/net/security/identity.h"

#include <QRegularExpression>

namespace qd::automations {
namespace {

constexpr qsizetype kMaxItems = 32;
constexpr qsizetype kMaxItemLength = 1'024;
constexpr int kDefaultTimeoutSeconds = 3'600;

Result<void> checkItems(const char *field, const QStringList &items, const char *pattern)
{
    QD_TRY(require(
        items.size() <= kMaxItems, QStringLiteral("More than 32 values for %1").arg(field)));
    for (const QString &item : items) {
        QD_TRY(require(
            item.size() <= kMaxItemLength && matchesWhole(item, pattern),
            QStringLiteral("Invalid %1 \"%2\"").arg(field, item.left(100))));
    }
    return {};
}

Result<void> checkRange(const char *field, int value, int minimum, int maximum)
{
    return require(
        value >= minimum && value <= maximum,
        QStringLiteral("The %1 must be from %2 to %3").arg(field).arg(minimum).arg(maximum));
}

Result<void> checkTriggers(const Definition &given, qint64 nowMs)
{
    QD_TRY(require(
        !given.always || (given.schedule.isEmpty() && given.events.isEmpty() && given.retries == 0),
        "An automation that always runs cannot have a schedule, events or retries"));
    QD_TRY(require(
        given.schedule.isEmpty() ||
            (given.schedule.size() <= kMaxItemLength && slotAfter(given.schedule, nowMs) != 0),
        "Invalid schedule \"" + given.schedule.left(100) +
            R"("; expected a future time such as "hourly", "03:00" or "*:0/5")"));
    return checkItems("event kind", given.events, "[a-z][A-Za-z]*(\\.[a-z][A-Za-z]*)?");
}

Result<void> checkRepository(const Definition &given)
{
    if (given.git.isEmpty())
        return require(given.gitRef.isEmpty(), "A Git branch or tag needs a repository");
    QD_TRY(require(
        !matchesWhole(given.git, "https?://[^/]*@.*"),
        "Keep credentials out of the Git URL; use a Secret with GIT_USERNAME and GIT_PASSWORD"));
    QD_TRY(checkItems(
        "Git URL (expected http, https or SSH)", {given.git},
        sshServerOf(given.git) ? ".+" : "https?://[!-~]+"));
    return checkItems("Git branch or tag", {given.gitRef}, "(\\w[\\w./+-]*)?");
}

} // namespace

bool isAutomationName(const QString &name)
{
    return name.size() <= 40 && matchesWhole(name, "[a-z0-9]([a-z0-9-]*[a-z0-9])?");
}

qint64 slotAfter(const QString &schedule, qint64 ms)
{
    const auto calendar = schedule.isEmpty() ? std::nullopt : unitfile::parseCalendar(schedule);
    const auto us =
        calendar ? unitfile::nextElapse(*calendar, ms * 1000, QTimeZone::utc()) : std::nullopt;
    return (us.value_or(0) + 999) / 1000;
}

Result<Definition> normalized(Definition definition, qint64 nowMs)
{
    QD_TRY(require(
        isAutomationName(definition.name),
        "Invalid name \"" + definition.name.left(100) +
            "\"; expected up to 40 lower-case letters, digits and inner hyphens"));
    QD_TRY(require(!definition.script.trimmed().isEmpty(), "The script is empty"));
    QD_TRY(require(
        definition.script.toUtf8().size() <= kMaxScriptSize,
        "The script exceeds 512 KiB, including its imports and its source map"));
    QD_TRY(require(
        security::roleFromName(definition.role).value_or(security::Role::None) !=
            security::Role::None,
        "Invalid role; expected viewer, operator or admin"));
    if (definition.file.isEmpty())
        definition.file = definition.name + ".js";
    QD_TRY(checkItems("file name", {definition.file}, "[^\\x00-\\x1f]+"));
    QD_TRY(checkItems("argument", definition.arguments, "[^\\x00]*"));
    QD_TRY(checkTriggers(definition, nowMs));
    QD_TRY(checkRepository(definition));
    QD_TRY(checkItems("host", definition.allowNet, "[^\\x00- /,@]+"));
    for (const QString &host : std::as_const(definition.allowNet)) {
        QD_TRY(require(
            parseHostPort(host, 443).has_value(),
            "Invalid host \"" + host.left(100) +
                "\"; expected HOST or HOST:PORT, without wildcards"));
    }
    QD_TRY(checkItems(
        "directory (expected an absolute path)", definition.allowRead + definition.allowWrite,
        "/[^\\x00-\\x1f]*"));
    QD_TRY(checkItems("Secret", definition.secrets, "([a-z0-9-]+/)?[a-z0-9][a-z0-9.-]*"));
    for (QString &secret : definition.secrets) {
        if (!secret.contains(u'/'))
            secret.prepend("default/");
    }
    definition.secrets.removeDuplicates();
    if (definition.timeoutSeconds == 0 && !definition.always)
        definition.timeoutSeconds = kDefaultTimeoutSeconds;
    QD_TRY(checkRange("timeout in seconds", definition.timeoutSeconds, 0, 7 * 86'400));
    QD_TRY(checkRange("computing time in seconds", definition.turnSeconds, 1, 3'600));
    QD_TRY(checkRange("memory in MiB", definition.memoryMiB, 64, 8'192));
    QD_TRY(checkRange("number of retries", definition.retries, 0, 10));
    return definition;
}

QString triggerText(const Definition &definition)
{
    QStringList parts;
    if (!definition.schedule.isEmpty())
        parts.append("schedule " + definition.schedule);
    if (!definition.events.isEmpty())
        parts.append("on " + definition.events.join(", "));
    if (parts.isEmpty())
        parts.append(definition.always ? "always" : "manual");
    return parts.join("; ");
}

QStringList permissionTexts(const Definition &definition)
{
    QStringList texts;
    const auto add = [&texts](const char *kind, const QStringList &values) {
        for (const QString &value : values)
            texts.append(kind + value);
    };
    add("net=", definition.allowNet);
    add("read=", definition.allowRead);
    add("write=", definition.allowWrite);
    if (!definition.git.isEmpty())
        add("git=", {definition.git});
    return texts;
}

Result<void>
addSecretVariable(QMap<QString, QString> &variables, const QString &key, const QByteArray &value)
{
    static const QRegularExpression punctuation(QStringLiteral("[^A-Z0-9]"));
    const QString name = "SECRET_" + key.toUpper().replace(punctuation, "_");
    QD_TRY(require(!variables.contains(name), "Two keys would become the variable " + name));
    const QString text = QString::fromUtf8(value);
    QD_TRY(require(
        !value.contains('\0') && text.toUtf8() == value, "The key " + key + " is not UTF-8 text"));
    variables.insert(name, text);
    qsizetype bytes = 0;
    for (const auto &[each, content] : variables.asKeyValueRange())
        bytes += each.size() + content.toUtf8().size();
    return require(bytes <= kMaxSecretBytes, "The Secrets exceed 64 KiB together");
}

} // namespace qd::automations
