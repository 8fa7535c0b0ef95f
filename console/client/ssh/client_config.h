// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/ssh/connection.h"

#include <QMap>
#include <QStringList>
#include <functional>

/// OpenSSH's client configuration, ssh_config(5). libssh's reader exposes only one IdentityFile and
/// knows neither IdentitiesOnly nor StrictHostKeyChecking=accept-new.
namespace qd::ssh {

inline constexpr qint64 kMaxConfigBytes = 1024 * 1024;
inline constexpr int kMaxConfigFiles = 256;
inline constexpr int kMaxIncludeDepth = 16;

/// A server as the user names it. An empty user and port 0 are left to the configuration.
struct Destination {
    QString user;
    QString host;
    quint16 port = 0;

    /// Parses "[user@]host[:port]"; an IPv6 address is in brackets. Error: code::badInput.
    static Result<Destination> parse(const QString &text);
};

struct ConfigFile {
    QString path;
    QByteArray text;
};

/// Collects the settings that apply to one destination. The first value of a keyword wins.
class ClientConfig {
public:
    /// Returns the files that the argument of an Include names.
    using Include = std::function<Result<QList<ConfigFile>>(const QString &pattern)>;

    /// Whether the command of a `Match exec` succeeds. Without one, such a block never applies.
    using Execute = std::function<bool(const QString &command)>;

    ClientConfig(Destination destination, QString localUser, QString home, Execute execute = {});

    Result<void> parse(const ConfigFile &file, const Include &include, int depth = 0);
    /// The settings with ssh's defaults. Its identityFiles are empty if none is configured.
    Result<Target> target() const;

private:
    Result<void> includeFiles(const QStringList &patterns, const Include &include, int depth);
    bool matchesCriteria(const QStringList &criteria) const;
    QString value(const char *keyword, const QString &fallback = {}) const;
    QString hostName() const;
    QString user() const;
    /// Only the host, the port and the user.
    Target endpoint() const;
    QString expandTokens(const QString &text, const Target &target) const;
    QStringList paths(const char *keyword, const QStringList &fallback, const Target &target) const;
    Result<QString> proxyCommand(const Target &target) const;

    const Destination m_destination;
    const QString m_localUser;
    const QString m_home;
    const Execute m_execute;
    QMap<QString, QStringList> m_settings; ///< by keyword in lower case
    int m_fileCount = 0;
};

/// Applies ~/.ssh/config and /etc/ssh/ssh_config to "[user@]host[:port]".
Result<Target> resolveDestination(const QString &text);

} // namespace qd::ssh
