// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/balancer/confd_target.h"

#include "agent/network/balancer/engine/template_renderer.h"
#include "agent/network/balancer/engine/template_syntax.h"
#include "shared/base/invalid.h"
#include "shared/os/process.h"
#include "shared/os/text_file.h"

#include <QDateTime>
#include <QFileInfo>
#include <QHostInfo>
#include <QTemporaryFile>
#include <sys/stat.h>
#include <unistd.h>

namespace qd::balancer {
namespace {

TemplateFunction addressLookup(QAbstractSocket::NetworkLayerProtocol protocol)
{
    return {
        "s", [protocol](const QVariantList &a) {
            QStringList found;
            for (const QHostAddress &address : QHostInfo::fromName(a[0].toString()).addresses()) {
                if (protocol == QAbstractSocket::AnyIPProtocol || address.protocol() == protocol)
                    found.append(address.toString());
            }
            found.sort();
            return QVariant(QVariantList(found.begin(), found.end()));
        }};
}

TemplateFunctions machineFunctions()
{
    const auto environment = [](const QVariantList &a) {
        const QString value = qEnvironmentVariable(qUtf8Printable(a[0].toString()));
        return value.isEmpty() ? a.value(1, "") : value;
    };
    const auto now = [](const QVariantList &) {
        return QDateTime::currentDateTimeUtc().toString("yyyy-MM-dd HH:mm:ss '+0000 UTC'");
    };
    return {
        {"getenv", {"ss?", environment}},
        {"datetime", {"", now}},
        {"fileExists", {"s", [](const QVariantList &a) { return QFile::exists(a[0].toString()); }}},
        {"lookupIP", addressLookup(QAbstractSocket::AnyIPProtocol)},
        {"lookupIPV4", addressLookup(QAbstractSocket::IPv4Protocol)},
        {"lookupIPV6", addressLookup(QAbstractSocket::IPv6Protocol)}};
}

Result<QString> renderSource(const QString &path, const KeyValues &values)
{
    QD_TRY_ASSIGN(text, readTextFile(path, kMaxTemplateBytes, LineEnds::Keep));
    if (const int line = firstNonUtf8Line(*text))
        return invalid(QStringLiteral("%1: line %2 is not UTF-8").arg(path, QString::number(line)));
    TemplateFunctions functions = confdFunctions(values);
    functions.insert(machineFunctions());
    return renderTemplate(QString::fromUtf8(*text), functions).map_error([&](const Error &why) {
        return why.during(path);
    });
}

Result<void> runShell(const QString &command)
{
    const auto ran =
        os::runBlocking({.arguments = {"/bin/sh", "-c", command}, .forwardsOutput = true});
    if (!ran || ran->wasKilled)
        return fail(code::io, "the command was killed or could not start");
    if (ran->exitCode != 0)
        return fail(code::io, QStringLiteral("exit status %1").arg(ran->exitCode));
    return {};
}

struct TargetFile {
    QByteArray content;
    uint uid = geteuid();
    uint gid = getegid();
    uint mode = 0644;

    bool operator==(const TargetFile &) const = default;
};

std::optional<TargetFile> readTarget(const QString &path)
{
    struct stat status {};
    if (stat(QFile::encodeName(path).constData(), &status) != 0)
        return std::nullopt;
    return TargetFile{
        readFileBytes(path, 3 * kMaxRenderedSize).value_or("unreadable"), status.st_uid,
        status.st_gid, status.st_mode & 07777};
}

Result<void> fillTarget(QFile &file, const TargetFile &wanted)
{
    if (file.isOpen() && file.write(wanted.content) >= 0 && file.flush() &&
        fchown(file.handle(), wanted.uid, wanted.gid) == 0 &&
        fchmod(file.handle(), wanted.mode) == 0 && fsync(file.handle()) == 0)
        return {};
    return fail(
        code::io, file.error() != QFile::NoError ? file.errorString() : qt_error_string(errno));
}

Result<void> replaceTarget(const QString &staged, const QString &path, const TargetFile &wanted)
{
    if (rename(QFile::encodeName(staged).constData(), QFile::encodeName(path).constData()) == 0)
        return {};
    if (errno != EBUSY)
        return fail(code::io, qt_error_string(errno));
    QFile mountPoint(path);
    mountPoint.open(QIODevice::WriteOnly);
    return fillTarget(mountPoint, wanted);
}

} // namespace

Result<void> syncTarget(
    const TemplateResource &resource, const KeyValues &values, const SyncOptions &options,
    const CommandLog &log)
{
    QD_TRY_ASSIGN(rendered, renderSource(resource.source, values));
    const QString &path = resource.destination;
    const std::optional<TargetFile> current = readTarget(path);
    const TargetFile defaults = current.value_or(TargetFile());
    const TargetFile wanted{
        rendered->toUtf8(), resource.uid.value_or(defaults.uid),
        resource.gid.value_or(defaults.gid), resource.mode.value_or(defaults.mode)};
    if (current == wanted) {
        log.write(Severity::Debug, "Target config " + path + " in sync");
        return {};
    }
    log.write(Severity::Info, "Target config " + path + " out of sync");
    if (options.isDryRun) {
        log.write(Severity::Warning, "Noop mode enabled. " + path + " will not be modified");
        return {};
    }
    const QFileInfo place(path);
    QTemporaryFile staged(place.absolutePath() + "/." + place.fileName() + ".XXXXXX");
    staged.open();
    if (const auto filled = fillTarget(staged, wanted); !filled)
        return fail(filled.error().during("Cannot write in " + place.absolutePath()));
    const QString stagedPath = staged.fileName();
    staged.setAutoRemove(!options.keepsStagedFile);
    if (!resource.checkCommand.isEmpty() && !options.skipsCommands) {
        const auto checked =
            renderTemplate(resource.checkCommand, {}, QVariantMap{{"src", stagedPath}})
                .and_then(runShell);
        if (!checked)
            return fail(checked.error().during("Config check failed"));
    }
    if (const auto replaced = replaceTarget(stagedPath, path, wanted); !replaced)
        return fail(replaced.error().during("Cannot replace " + path));
    log.write(Severity::Info, "Target config " + path + " has been updated");
    if (resource.reloadCommand.isEmpty() || options.skipsCommands)
        return {};
    return runShell(resource.reloadCommand).map_error([](const Error &why) {
        return why.during("Reload failed");
    });
}

} // namespace qd::balancer
