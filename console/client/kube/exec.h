// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/kube/client.h"

class QTcpSocket;

// Result declares an operator== that does not compile, which Qt would use for a signal's argument.
template <>
struct QTypeTraits::has_operator_equal<qd::Result<int>> : std::false_type {
};

namespace qd::kubeclient {

struct ExecOptions {
    QString container;
    QStringList command;
    bool input = false;
    bool terminal = false;
};

/// A command in a container. Destroying it disconnects, also from within its signals.
class Exec : public QObject {
    Q_OBJECT
public:
    Exec(const Client &client, const QString &ns, const QString &pod, const ExecOptions &options);

    /// These three may be called at once. A server without the v5 protocol cannot close the input.
    void write(const QByteArray &input);
    void closeInput();
    void resize(int columns, int rows);
    /// For flow control.
    Stream &stream() { return *m_stream; }

Q_SIGNALS:
    void output(const QByteArray &bytes, bool isStandardError);
    /// The last signal.
    void finished(const qd::Result<int> &exitCode);

private:
    void finish(const Error &error);

    std::unique_ptr<Stream> m_stream;
    QByteArray m_status;
    bool m_closeWhenOpen = false;
};

/// Connects `socket` to a port of a pod, and takes ownership of it. `failed` gets the error, if
/// the connection ends with one. Destroying the socket or its parent ends the connection.
void forwardConnection(
    const Client &client, const QString &ns, const QString &pod, quint16 port, QTcpSocket *socket,
    const std::function<void(const Error &)> &failed);

} // namespace qd::kubeclient
