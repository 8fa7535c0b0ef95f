// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/device_plugin.h"

#include <QFileInfo>

namespace qd::kube::kubelet {
namespace {

constexpr int kDeviceCallTimeoutMs = 30'000;
constexpr int kDeviceListDelayMs = 250;
constexpr int kFirstDeviceRetryMs = 500;
constexpr int kMaxDeviceRetryMs = 60'000;
constexpr qsizetype kMaxDeviceErrorLength = 512;
const QByteArray kDeviceService = QByteArrayLiteral("/v1beta1.DevicePlugin/");

Error deviceCallError(const QByteArray &method, const Error &cause)
{
    return {
        cause.code,
        QString::fromLatin1(method) + " failed: " + cause.text().left(kMaxDeviceErrorLength)};
}

} // namespace

DevicePlugin::DevicePlugin(const QString &socket, std::function<void()> changed)
    : m_socket(socket)
    , m_changed(std::move(changed))
    , m_channel(socket, kMaxDeviceMessageBytes)
    , m_devices(fail(code::unreachable, "the plug-in has not listed its devices yet"))
    , m_decoding(
          [this] { update(decodeDeviceList(std::exchange(m_latestList, {}))); }, kDeviceListDelayMs)
    , m_retry([this] { connect(); })
{
    connect();
}

Task<QByteArray> DevicePlugin::call(QByteArray method, QByteArray request)
{
    auto calling = fromCallback<QByteArray>([&](const auto &done) {
        m_channel.call(kDeviceService + method, request, {{}, kDeviceCallTimeoutMs}, done);
    });
    const auto response = co_await calling;
    if (!response)
        co_return fail(deviceCallError(method, response.error()));
    co_return response;
}

void DevicePlugin::retire()
{
    m_connecting.cancel();
    m_watch.reset();
    m_decoding.stop();
    m_retry.stop();
    m_devices = fail(code::unreachable, "the plug-in has restarted");
}

void DevicePlugin::connect()
{
    m_connecting =
        call("GetDevicePluginOptions", {}).spawn(&m_tasks, [this](const Result<QByteArray> &bytes) {
            const auto options = bytes.and_then(decodeDevicePluginOptions);
            if (!options)
                return lose(options.error());
            m_options = *options;
            watch();
        });
}

void DevicePlugin::watch()
{
    const auto received = [this](const QByteArray &message) {
        m_latestList = message;
        m_decoding.schedule();
    };
    const auto ended = [this](const Result<void> &end) {
        lose(deviceCallError(
            "ListAndWatch", end ? Error{code::unreachable, "the stream has ended"} : end.error()));
    };
    m_watch = m_channel.open(kDeviceService + "ListAndWatch", {}, received, ended);
    m_watch->sendLast({});
}

void DevicePlugin::update(const Result<DeviceHealth> &devices)
{
    const auto old = std::exchange(m_devices, devices);
    if (devices ? !old || *old != *devices : old || old.error().text() != devices.error().text())
        m_changed();
}

/// A plug-in may register just before it listens, so the first retries do not need the socket.
void DevicePlugin::lose(const Error &error)
{
    m_decoding.stop();
    if (m_retry.interval() < kMaxDeviceRetryMs || QFileInfo::exists(m_socket))
        m_retry.start(std::clamp(2 * m_retry.interval(), kFirstDeviceRetryMs, kMaxDeviceRetryMs));
    update(fail(error));
}

} // namespace qd::kube::kubelet
