// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/ssh/prompt.h"

#include <QList>
#include <QPointer>
#include <qqmlregistration.h>

namespace qd::terminal {

/// The SSH prompts that wait for the user. The properties describe the first.
class SshPrompts : public QObject {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("owned by Shells")
    Q_PROPERTY(bool pending READ isPending NOTIFY changed)
    Q_PROPERTY(bool passphrase READ isPassphrase NOTIFY changed)
    Q_PROPERTY(bool sudo READ isSudo NOTIFY changed)
    Q_PROPERTY(bool password READ isPassword NOTIFY changed)
    Q_PROPERTY(bool machine READ isMachine NOTIFY changed)
    Q_PROPERTY(bool retry READ isRetry NOTIFY changed)
    Q_PROPERTY(QString subject READ subject NOTIFY changed)
    Q_PROPERTY(QString fingerprint READ fingerprint NOTIFY changed)
public:
    /// Queues prompts here. It may outlive this object.
    ssh::Prompter prompter();

    bool isPending() const { return !m_queue.isEmpty(); }
    bool isPassphrase() const { return current().isSecret(); }
    bool isSudo() const { return current().kind == ssh::Prompt::Kind::SudoPassword; }
    bool isPassword() const { return isSudo() || current().kind == ssh::Prompt::Kind::Password; }
    bool isMachine() const { return current().kind == ssh::Prompt::Kind::MachineKey; }
    bool isRetry() const { return current().isRetry; }
    QString subject() const { return current().subject; }
    QString fingerprint() const { return current().fingerprint; }

    /// Answers the first prompt and any identical ones. An empty response declines.
    Q_INVOKABLE void respond(const QString &response);

Q_SIGNALS:
    void changed();

private:
    struct Request {
        ssh::Prompt prompt;
        QPointer<QObject> context;
        ssh::PromptDone done;
    };
    ssh::Prompt current() const { return m_queue.value(0).prompt; }
    void enqueue(const Request &request);

    QList<Request> m_queue;
};

} // namespace qd::terminal
