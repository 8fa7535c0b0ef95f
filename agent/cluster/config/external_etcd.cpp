// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/config/external_etcd.h"

#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"

#include <QJsonDocument>
#include <QJsonObject>
#include <array>
#include <utility>

namespace qd::node {
namespace {

constexpr int kExternalEtcdFileVersion = 1;

struct ExternalEtcdFlag {
    const char *name;
    const char *help;
};

constexpr std::array<ExternalEtcdFlag, 8> kExternalEtcdFlags{{
    {"endpoints", "client URLs of an etcd v3 cluster to use as the store, separated by commas"},
    {"prefix", "key prefix in the external etcd (default: /quarterdeck)"},
    {"cafile", "CA certificates that verify the external etcd (default: the system's)"},
    {"certfile", "client certificate for the external etcd"},
    {"keyfile", "private key of --etcd-certfile"},
    {"username", "user name for the external etcd"},
    {"password", "password of --etcd-username"},
    {"password-file", "file that contains the password of --etcd-username"},
}};

template <size_t kFlag>
Result<void> applyExternalEtcdFlag(Config &config, const QString &value)
{
    if (value.isEmpty())
        return fail(code::badInput, QStringLiteral("the value is empty"));
    const QString name = QLatin1String(kExternalEtcdFlags[kFlag].name);
    const QString stored = name.endsWith(u"file") ? QFileInfo(value).absoluteFilePath() : value;
    config.externalEtcd = overridden(config.externalEtcd, {{name, stored}});
    return {};
}

template <size_t... kFlags>
QList<Setting> externalEtcdRows(std::index_sequence<kFlags...>)
{
    const auto row = [](const ExternalEtcdFlag &flag, decltype(Setting::apply) apply) {
        const QString key = QStringLiteral("etcd-") + QLatin1String(flag.name);
        const QString variable = QStringLiteral("QD_") + key.toUpper().replace(u'-', u'_');
        return Setting{key, {variable}, QLatin1String(flag.help), apply};
    };
    return {row(kExternalEtcdFlags[kFlags], applyExternalEtcdFlag<kFlags>)...};
}

} // namespace

QList<Setting> externalEtcdSettings()
{
    return externalEtcdRows(std::make_index_sequence<kExternalEtcdFlags.size()>());
}

ExternalEtcdOptions overridden(ExternalEtcdOptions stored, const ExternalEtcdOptions &given)
{
    if (given.contains("password") || given.contains("password-file")) {
        stored.remove("password");
        stored.remove("password-file");
    }
    stored.insert(given);
    return stored;
}

Result<ExternalEtcdOptions> loadExternalEtcd(const QString &path)
{
    const auto text = readTextFile(path, kMaxConfigFileBytes);
    if (!text)
        return fail(uncapitalized(text.error()));
    QJsonObject json = QJsonDocument::fromJson(*text).object();
    if (json.take(u"version").toInt() != kExternalEtcdFileVersion)
        return fail(
            code::corrupt,
            QStringLiteral("%1 is damaged, or was written by a newer version").arg(path));
    ExternalEtcdOptions options;
    for (auto it = json.constBegin(); it != json.constEnd(); ++it)
        options.insert(it.key(), it.value().toString());
    return options;
}

Result<void> saveExternalEtcd(const QString &path, const ExternalEtcdOptions &options)
{
    QJsonObject json{{QStringLiteral("version"), kExternalEtcdFileVersion}};
    for (auto it = options.begin(); it != options.end(); ++it)
        json.insert(it.key(), it.value());
    return replaceFile(path, QJsonDocument(json).toJson(), 0600).map_error(uncapitalized);
}

} // namespace qd::node
