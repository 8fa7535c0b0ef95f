// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/config/fleet_options.h"

#include "agent/cluster/config/config.h"
#include "shared/os/text_file.h"

#include <algorithm>

namespace qd::node {

namespace {

const QString kPrefix = QStringLiteral("FLEET_");

constexpr const char *kOwnStore = "the agent is itself a member of the store";
constexpr const char *kEngines = "--unit-engine selects the unit engine";
constexpr const char *kUnsigned = "units are not signed";

/// fleetd's keys that change nothing here, and why.
const QMap<QString, const char *> &idleKeys()
{
    static const QMap<QString, const char *> all{
        {"verbosity", "QT_LOGGING_RULES sets the log level"},
        {"etcd_servers", kOwnStore},
        {"etcd_request_timeout", kOwnStore},
        {"etcd_cafile", kOwnStore},
        {"etcd_keyfile", kOwnStore},
        {"etcd_certfile", kOwnStore},
        {"etcd_username", kOwnStore},
        {"etcd_password", kOwnStore},
        {"etcd_key_prefix", "fleet's keys are below /_coreos.com/fleet"},
        {"engine_reconcile_interval", "the scheduler reacts to each change immediately"},
        {"token_limit", "the page size is always 100 rows"},
        {"units_directory", kEngines},
        {"systemd_user", kEngines},
        {"enable_grpc", "the agents use their own protocol"},
        {"disable_engine", "any agent may become the scheduler leader"},
        {"disable_watches", "the agent watches the store for changes"},
        {"verify_units", kUnsigned},
        {"authorized_keys_file", kUnsigned}};
    return all;
}

bool isSetting(const QString &variable)
{
    return std::any_of(settings().begin(), settings().end(), [&variable](const Setting &setting) {
        return setting.variables.contains(variable);
    });
}

/// Without the quotes around it.
QString bare(const QString &value)
{
    const bool isQuoted = value.size() > 1 && value.startsWith(u'"') && value.endsWith(u'"');
    return isQuoted ? value.mid(1, value.size() - 2) : value;
}

} // namespace

Result<QMap<QString, Given>> readFleetFile(const QString &path)
{
    const auto text = readTextFile(path, kMaxConfigFileBytes);
    if (!text)
        return fail(uncapitalized(text.error()));
    QMap<QString, Given> out;
    const QStringList lines = QString::fromUtf8(*text).split(u'\n');
    for (qsizetype i = 0; i < lines.size(); ++i) {
        const QString line = lines[i].trimmed();
        if (line.isEmpty() || line.startsWith(u'#') || line.startsWith(u';'))
            continue;
        const QString where = QStringLiteral("%1:%2").arg(path).arg(i + 1);
        if (line.contains(QChar::ReplacementCharacter))
            return fail(code::badInput, where + QStringLiteral(": invalid UTF-8"));
        const qsizetype equals = line.indexOf(u'=');
        if (equals <= 0)
            return fail(code::badInput, where + QStringLiteral(": expected key=value"));
        const QString value = bare(line.mid(equals + 1).trimmed());
        if (!value.isEmpty())
            out.insert(kPrefix + line.left(equals).trimmed().toUpper(), {value, where});
    }
    return out;
}

QStringList fleetWarnings(const QMap<QString, Given> &given)
{
    QStringList out;
    for (auto it = given.begin(); it != given.end(); ++it) {
        if (!it.key().startsWith(kPrefix) || isSetting(it.key()))
            continue;
        const char *const why = idleKeys().value(it.key().mid(kPrefix.size()).toLower());
        out.append(
            why == nullptr
                ? it->where + QStringLiteral(": fleetd has no such setting")
                : QStringLiteral("%1 is ignored: %2").arg(it->where, QLatin1String(why)));
    }
    return out;
}

} // namespace qd::node
