// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/systemd/blocking_client.h"

#include <future>

namespace qd::systemd {

namespace {

/// Runs `start(done)` on the client's thread and waits until it calls `done`.
template <class T, class Start>
Result<T> callAndWait(Client *client, const Start &start)
{
    const auto promise = std::make_shared<std::promise<Result<T>>>();
    auto future = promise->get_future();
    QMetaObject::invokeMethod(client, [start, promise] {
        start([promise](const Result<T> &result) { promise->set_value(result); });
    });
    return future.get();
}

} // namespace

BlockingClient::BlockingClient(Client::Setup setup)
    : m_client(new Client(std::move(setup), Client::Subscription::All))
{
    m_client->moveToThread(&m_thread);
    QObject::connect(&m_thread, &QThread::finished, m_client, &QObject::deleteLater);
    m_thread.start();
}

BlockingClient::~BlockingClient()
{
    m_thread.quit();
    m_thread.wait();
}

Result<void> BlockingClient::open()
{
    return callAndWait<void>(m_client, [this](const auto &done) {
        done(m_client->open() ? Result<void>() : fail(code::unreachable, m_client->connectError()));
    });
}

Result<QVariantList> BlockingClient::manager(const QString &method, const QVariantList &arguments)
{
    return callAndWait<QVariantList>(m_client, [this, method, arguments](const auto &done) {
        m_client->manager(method, arguments, done);
    });
}

Result<QString> BlockingClient::runJob(const QString &method, const QVariantList &arguments)
{
    return callAndWait<QString>(m_client, [this, method, arguments](const auto &done) {
        m_client->runJob(
            method, arguments,
            [done](const Result<quint32> &id) {
                if (!id)
                    done(fail(id.error()));
            },
            [done](quint32, const Result<QString> &result) { done(result); });
    });
}

} // namespace qd::systemd
