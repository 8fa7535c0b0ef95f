// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/kube/transport.h"

#include <QJsonObject>
#include <functional>

namespace qd::kubeclient {

/// A kubeconfig file. Reading one runs nothing and connects to nothing.
struct Kubeconfig {
    struct Context {
        QString name;
        QString ns;
        QJsonObject cluster; ///< empty if the file does not define it
        QJsonObject user;
        QString directory; ///< relative paths start here

        QString server() const;
        /// The credential plug-in with its environment and arguments, for the user to confirm.
        /// Empty if the context has none.
        QString pluginCommand() const;
        /// The token is that of a user whom a Quarterdeck cluster has confined to namespaces.
        bool isInvitation() const;
        /// An invitation's "hosts" or "namespaces". Earlier releases wrote neither.
        QStringList invited(const char *list) const;
    };
    QList<Context> contexts;
    QString currentContext;

    static Result<Kubeconfig> read(const QString &path);
    static Result<Kubeconfig> parse(const QByteArray &text, const QString &directory);
    /// An empty name means the current context. May return null.
    const Context *find(const QString &name) const;
};

enum class Plugin { Refuse, Confirmed };
/// Receives what a running plug-in has printed on standard error so far, such as a sign-in code,
/// and an empty text when it exits.
using PluginMessage = std::function<void(const QString &text)>;

/// Loads the context's certificates. A context with a plug-in is code::denied unless confirmed;
/// the plug-in then runs at the first request, and again when its credential expires.
Result<std::shared_ptr<Transport>> contextTransport(
    const Kubeconfig::Context &context, Plugin plugin = Plugin::Refuse,
    const PluginMessage &onMessage = {});

} // namespace qd::kubeclient
