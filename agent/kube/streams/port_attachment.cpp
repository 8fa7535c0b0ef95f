// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/streams/attachments.h"
#include "shared/net/http/tcp_owner.h"
#include "shared/os/socket_table.h"

#include <QSocketNotifier>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace qd::kube::streams {
namespace {

constexpr qsizetype kPortReadBytes = 64 * 1024;

tl::unexpected<Error> connectError(quint16 port, int error)
{
    return fail(
        code::io, QStringLiteral("failed to connect to 127.0.0.1:%1 inside the pod: %2")
                      .arg(port)
                      .arg(qt_error_string(error).toLower()));
}

class PortAttachment final : public containers::Attachment {
public:
    /// `socket` is connecting.
    PortAttachment(FileDescriptor socket, quint16 port)
        : m_socket(std::move(socket))
        , m_port(port)
        , m_readable(m_socket.get(), QSocketNotifier::Read)
        , m_writable(m_socket.get(), QSocketNotifier::Write)
    {
        m_readable.setEnabled(false);
        connect(&m_readable, &QSocketNotifier::activated, this, &PortAttachment::readOutput);
        connect(&m_writable, &QSocketNotifier::activated, this, &PortAttachment::writeInput);
    }

    void write(const QByteArray &bytes) override
    {
        m_input += bytes;
        m_writable.setEnabled(m_state != State::Finished);
    }
    void closeInput() override
    {
        m_isInputClosing = true;
        write({});
    }
    void resize(int, int) override {}
    void setPaused(bool paused) override
    {
        m_isPaused = paused;
        m_readable.setEnabled(m_state == State::Connected && !paused);
    }

private:
    enum class State : quint8 { Connecting, Connected, Finished };

    void writeInput()
    {
        if (m_state == State::Connecting) {
            int error = 0;
            socklen_t size = sizeof error;
            getsockopt(m_socket.get(), SOL_SOCKET, SO_ERROR, &error, &size);
            // A reset means that the server accepted the connection; its output may be waiting.
            if (error != 0 && error != ECONNRESET && error != EPIPE)
                return finish(connectError(m_port, error));
            m_state = State::Connected;
            setPaused(m_isPaused);
        }
        qint64 written = ::send(m_socket.get(), m_input.constData(), m_input.size(), MSG_NOSIGNAL);
        if (written < 0) // input that the server no longer reads is dropped
            written = errno == EAGAIN || errno == EINTR ? 0 : m_input.size();
        m_input.remove(0, written);
        m_writable.setEnabled(!m_input.isEmpty());
        if (m_input.isEmpty() && m_isInputClosing)
            ::shutdown(m_socket.get(), SHUT_WR);
        if (written > 0)
            Q_EMIT inputWritten(written);
    }

    /// A reset is not reported as an error, because kubectl would end all of its connections.
    void readOutput()
    {
        QByteArray bytes(kPortReadBytes, Qt::Uninitialized);
        const ssize_t size = ::recv(m_socket.get(), bytes.data(), bytes.size(), 0);
        if (size > 0)
            Q_EMIT output(bytes.left(size), false);
        else if (size == 0 || (errno != EAGAIN && errno != EINTR))
            finish(std::nullopt);
    }

    void finish(const Result<std::optional<int>> &outcome)
    {
        m_state = State::Finished;
        m_readable.setEnabled(false);
        m_writable.setEnabled(false);
        Q_EMIT finished(outcome);
    }

    FileDescriptor m_socket;
    quint16 m_port;
    QSocketNotifier m_readable;
    QSocketNotifier m_writable;
    QByteArray m_input;
    State m_state = State::Connecting;
    bool m_isInputClosing = false;
    bool m_isPaused = false;
};

} // namespace

Result<LocalPods::AttachmentPtr> connectToPort(const QString &networkNamespace, quint16 port)
{
    auto socket = os::socketIn(networkNamespace, AF_INET, SOCK_STREAM);
    if (!socket)
        return fail(socket.error().during("failed to enter the pod's network"));
    // On the node's network, the client gets the pod's rights and not the agent's. A user namespace
    // may have no higher uid than nobody's.
    constexpr uid_t kNobody = 65534;
    if (networkNamespace.isEmpty() && geteuid() == 0 &&
        fchown(socket->get(), http::kContainerUid, gid_t(-1)) != 0 &&
        fchown(socket->get(), kNobody, gid_t(-1)) != 0)
        return connectError(port, errno);
    const int enabled = 1;
    setsockopt(socket->get(), IPPROTO_TCP, TCP_NODELAY, &enabled, sizeof enabled);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(port);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    if (::connect(socket->get(), reinterpret_cast<sockaddr *>(&address), sizeof address) != 0 &&
        errno != EINPROGRESS)
        return connectError(port, errno);
    return std::make_unique<PortAttachment>(std::move(*socket), port);
}

} // namespace qd::kube::streams
