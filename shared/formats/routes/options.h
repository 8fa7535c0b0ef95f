// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QMap>
#include <QUrl>

/// The options of a route. The form, Compose, qdctl, Ingresses and units all declare them by the
/// same names, and clients, the leader and the nodes all read them with parseOptions().
namespace qd::routes {

/// Values by name. Lines separate the items of a list; except in headers, so do commas.
using Declaration = QMap<QString, QString>;

inline const QString kAnnotationPrefix = QStringLiteral("quarterdeck/");
/// The key of the Secret that auth-secret names.
inline const QString kUsersKey = QStringLiteral("auth");

/// Names of headers and users, hashes and the prefix have no quote, backslash or space. No value
/// has a control character.
struct Options {
    using Headers = QMap<QString, QString>; ///< by lower-case name; an empty value removes one

    QStringList allowed; ///< empty: all addresses
    QStringList denied;
    QString secret;
    QMap<QString, QString> users; ///< hashes, by name
    QString realm = QStringLiteral("Restricted");
    QUrl authUrl; ///< its host is kOwnHost for $host
    QString signInUrl;
    QStringList identityHeaders; ///< in lower case
    int rateRequests = 0;
    int rateSeconds = 0;
    Headers requestHeaders;
    Headers responseHeaders;
    QString prefix; ///< without a trailing slash
    qint64 maxBodyBytes = 0;
    int connectSeconds = 0;
    bool hasAccessLog = false;

    bool hasPassword() const { return !secret.isEmpty() || !users.isEmpty(); }
    bool hasLogin() const { return hasPassword() || !authUrl.isEmpty(); }
};

inline const QString kOwnHost = QStringLiteral("own-host.invalid");

QStringList optionNames();
bool isList(const QString &name);
/// Adds to the value of a list, and replaces any other.
void declare(Declaration &declaration, const QString &name, const QString &value);
/// From the arguments of --option.
Result<Declaration> declarationOf(const QStringList &assignments);
/// An error never quotes a confidential value.
Result<Options> parseOptions(const Declaration &declaration);

/// Whether Options has no field for it, as for timeout: the leader stores it with the backend.
bool isBackendOption(const QString &name);
/// Whether the option decides who may use the route.
bool isRestriction(const QString &name);
bool isRestricted(const Declaration &declaration);
/// Whether its value must not be shown, or be put in an annotation.
bool isConfidential(const QString &name);
/// Replaces the confidential options with a reference to `secret`. Returns that Secret's content,
/// which is empty if none is needed.
QByteArray moveUsersToSecret(Declaration &declaration, const QString &secret);
/// One phrase for each restriction, such as "from 10.0.0.0/8".
QStringList describeRestrictions(const Options &options);

/// 1 to 256 IPv4 or IPv6 addresses or ranges, as "ADDRESS/LENGTH".
Result<QStringList> parseRanges(const QString &text);
/// Seconds, or a number with the unit s, m, h or d. 0 if it is invalid.
qint64 secondsOf(const QString &text);

} // namespace qd::routes
