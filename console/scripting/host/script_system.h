// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/scripting/host/js_context.h"
#include "console/scripting/permissions.h"

#include <QHash>
#include <QObject>
#include <QSet>

class QNetworkAccessManager;
class QNetworkReply;
class QUrl;

namespace qd::scripting {

class ScriptEngine;

/// The environment, files and HTTP, as `__system`. A script can call it directly, so permissions
/// are checked here and not in JavaScript. Lives in the script's thread.
class ScriptSystem : public QObject {
    Q_OBJECT
public:
    static constexpr qsizetype kMaxBodyBytes = 64 << 20;
    static constexpr qsizetype kMaxRequests = 256;

    ScriptSystem(ScriptEngine &engine, Permissions permissions);

    bool isIdle() const { return m_requests.isEmpty(); }
    void cancelAll();
    /// The script has exported Secrets, and any file that it writes from now on may hold them.
    void makeFilesPrivate() { m_writesPrivately = true; }
    const Permissions &permissions() const { return m_permissions; }
    Result<QString> permitPath(const PermissionKind &kind, const Result<QString> &resolved);
    Result<void> permitHost(const QUrl &url, int defaultPort);

    /// The value, or an empty list if it is not set.
    Q_INVOKABLE QStringList variable(const QString &name);
    Q_INVOKABLE QByteArray readFile(const QString &path);
    /// The JSON of files::list() or files::describe().
    Q_INVOKABLE QString inspect(const QString &path, bool lists);
    /// `verb` is write, append, makeDirectory or remove.
    Q_INVOKABLE void changeFile(const QString &verb, const QString &path, const QByteArray &bytes);
    /// Sends one request and follows no redirect. `headers` alternates names and values. Calls
    /// done(error) or done(undefined, head as JSON, body), and returns an ID for abort().
    Q_INVOKABLE int request(
        const QString &method, const QString &url, const QStringList &headers,
        const QByteArray &body, const JsValue &done);
    Q_INVOKABLE void abort(int id);

private:
    /// Prompts for a missing permission, if the script runs in the console.
    Result<void> permit(const PermissionKind &kind, const QString &subject, bool isAllowed);
    Result<void> permitUrl(const QUrl &url);
    Result<void> change(const QString &verb, const QString &path, const QByteArray &bytes);
    void follow(int id, QNetworkReply *reply, const JsValue &done);

    ScriptEngine &m_engine;
    Permissions m_permissions;
    QSet<QString> m_declined; ///< the user is asked only once
    QNetworkAccessManager *m_network = nullptr;
    QHash<int, QNetworkReply *> m_requests; ///< null for one that a dry run has skipped
    int m_nextId = 1;
    bool m_writesPrivately = false;
};

} // namespace qd::scripting
