// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/kube/transport.h"

#include <QCborMap>
#include <QJsonValue>

namespace qd::models {

/// Turns requests into the statements of a script. A secret becomes an environment variable.
class RecordedScript {
public:
    static constexpr qsizetype kMaxCharacters = 256 << 10;
    /// The methods with which recorded() calls addCall(). Their `node` is a ScriptCall::ns.
    static constexpr QLatin1String kWorkflowBegins{"workflow"};
    static constexpr QLatin1String kWorkflowEnds{"workflow:"}; ///< and the call's name
    static constexpr QLatin1String kMachines{"*"};             ///< in place of a namespace

    void addCall(const QString &method, const QCborMap &params, const QString &node);
    void addStream(const QString &method, const QCborMap &params, const QString &node);
    void addKube(const kubeclient::Request &request);

    int count() const { return m_count; }
    QString text() const;

private:
    void add(const QString &statement);
    bool isStep(const QString &method) const;
    void addKubeObject(const QString &verb, const kubeclient::Request &request);
    /// JavaScript for a value. With `isSecret`, every string in it is a secret.
    QString literal(const QJsonValue &value, bool isSecret = false, const QString &indent = {});
    QString stringLiteral(const QString &text);
    QString secret();

    QStringList m_workflows; ///< the namespaces of those that are running
    QString m_statements;
    int m_count = 0;
    int m_omitted = 0;
    int m_secrets = 0;
};

} // namespace qd::models
