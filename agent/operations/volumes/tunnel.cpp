// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/volumes/tunnel.h"

#include "agent/cluster/control/peers.h"
#include "shared/os/files.h"
#include "shared/protocol/api/methods/volumes.h"

#include <sys/socket.h>

namespace qd::volumes {
namespace {

constexpr qint64 kTunnelBufferBytes = 256 * 1024;
/// Lets the receiver fail first, because rsync prints the sender's errors there.
constexpr int kSenderErrorDelayMs = 1'000;

using StreamPtr = std::shared_ptr<rpc::Stream>;

class Relay : public QObject {
public:
    using Done = std::function<void(Result<void>)>;

    Relay(control::NodeLinks &links, Transfer transfer, qint64 bytes)
        : m_links(links)
        , m_transfer(std::move(transfer))
        , m_bytes(bytes)
    {
    }

    void start(Done done)
    {
        m_done = std::move(done);
        open(m_transfer.source, api::kNodeVolumeSend.name, &Relay::attachSender);
    }

private:
    void open(const QString &node, const char *method, void (Relay::*attach)(const StreamPtr &))
    {
        const api::VolumeTransfer request{
            m_transfer.volume, m_transfer.target.id, m_transfer.isLast, m_bytes};
        m_links.open(
            node, method, api::toMap(request), control::kNoDeadline,
            [self = QPointer(this), attach](const Result<StreamPtr> &stream) {
                if (self && stream) {
                    (*stream)->setAutoCredit(false);
                    (self->*attach)(*stream);
                } else if (self) {
                    self->finish(fail(stream.error()));
                }
            });
    }

    void attachSender(const StreamPtr &stream)
    {
        m_sender = stream;
        connect(stream.get(), &rpc::Stream::received, this, [this](const QByteArray &bytes) {
            m_pending += bytes;
            if (m_receiver)
                m_receiver->write(std::exchange(m_pending, {}));
        });
        connect(stream.get(), &rpc::Stream::ended, this, [this](const Error &why) {
            finish(fail(why));
        });
        open(m_transfer.target.machineId, api::kNodeVolumeReceive.name, &Relay::attachReceiver);
    }

    void attachReceiver(const StreamPtr &stream)
    {
        m_receiver = stream;
        connect(stream.get(), &rpc::Stream::received, m_sender.get(), &rpc::Stream::write);
        connect(stream.get(), &rpc::Stream::drained, m_sender.get(), &rpc::Stream::consumed);
        connect(m_sender.get(), &rpc::Stream::drained, stream.get(), &rpc::Stream::consumed);
        connect(stream.get(), &rpc::Stream::ended, this, [this](const Error &why) {
            finish(why.code.isEmpty() ? Result<void>() : fail(why));
        });
        stream->write(std::exchange(m_pending, {}));
    }

    void finish(const Result<void> &outcome)
    {
        if (const Done done = std::exchange(m_done, {}))
            done(outcome);
    }

    control::NodeLinks &m_links;
    Transfer m_transfer;
    qint64 m_bytes;
    StreamPtr m_sender;
    StreamPtr m_receiver;
    QByteArray m_pending; ///< bounded by the sender's credit
    Done m_done;
};

/// 0 for the last pass, which is small and must not prolong the outage.
Task<qint64> measureSource(control::NodeLinks *links, Transfer transfer)
{
    if (transfer.isLast)
        co_return 0;
    const QCborMap request = api::toMap(api::VolumeTransfer{transfer.volume, transfer.target.id});
    const auto size = co_await control::decodeReply<api::VolumeSize>(control::callPeer(
        links, transfer.source, api::kNodeVolumeMeasure.name, request, control::kNoDeadline));
    // The transfer reports any other cause itself, and checks the space as it writes.
    co_return size ? size->bytes : 0;
}

} // namespace

TunnelEnd::TunnelEnd(std::shared_ptr<rpc::Stream> stream, QObject *parent)
    : QObject(parent)
    , m_stream(std::move(stream))
{
    m_stream->setAutoCredit(false);
    m_socket.setReadBufferSize(kTunnelBufferBytes);
    connect(&m_socket, &QLocalSocket::readyRead, this, &TunnelEnd::forward);
    connect(&m_socket, &QLocalSocket::bytesWritten, m_stream.get(), &rpc::Stream::consumed);
    connect(m_stream.get(), &rpc::Stream::drained, this, &TunnelEnd::forward, Qt::QueuedConnection);
    connect(m_stream.get(), &rpc::Stream::received, this, [this](const QByteArray &bytes) {
        m_socket.write(bytes);
    });
    connect(m_stream.get(), &rpc::Stream::ended, this, &QObject::deleteLater);
}

TunnelEnd::~TunnelEnd()
{
    m_task.cancel();
    m_socket.abort();
}

void TunnelEnd::run(Role role, const QString &nodeName, const Work &work)
{
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
        return abort(errnoError("Cannot create a socket on " + nodeName, errno));
    m_socket.setSocketDescriptor(ends[0]);
    m_childSocket = FileDescriptor(ends[1]);
    m_task = work(ends[1]).spawn(this, [this, role, nodeName](const Result<void> &outcome) {
        if (!outcome)
            QTimer::singleShot(
                role == Role::Sender ? kSenderErrorDelayMs : 0, this,
                [this, error = outcome.error().during(nodeName)] { abort(error); });
        else if (role == Role::Receiver)
            m_stream->end();
    });
}

void TunnelEnd::forward()
{
    if (m_socket.bytesAvailable() > 0 && m_stream->queued() < kTunnelBufferBytes)
        m_stream->write(m_socket.readAll());
}

void TunnelEnd::abort(const Error &error)
{
    m_stream->abort(error);
    deleteLater();
}

Task<> relay(control::NodeLinks &links, Transfer transfer)
{
    QD_CO_TRY_ASSIGN(bytes, co_await measureSource(&links, transfer));
    // The task ends inside a signal of the relay's streams.
    const QScopedPointer<Relay, QScopedPointerDeleteLater> running(
        new Relay(links, std::move(transfer), *bytes));
    auto ended = fromCallback<void>([&running](const auto &done) { running->start(done); });
    co_return co_await ended;
}

} // namespace qd::volumes
