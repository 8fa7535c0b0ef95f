// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/cluster_settings.h"

#include "agent/network/overlay/driver/files.h"
#include "agent/network/overlay/driver/used_ranges.h"
#include "agent/network/overlay/engine/flannel_options.h"
#include "agent/network/overlay/engine/network_config.h"
#include "agent/store/client/operations.h"
#include "shared/base/log.h"
#include "shared/os/files.h"

#include <QFile>

namespace qd::network {
namespace {

constexpr char kAutostartKey[] = "/coreos.com/network/autostart";
constexpr char kAutostartFile[] = "/network/autostart";
constexpr char kInitialRangesFile[] = "/network/initial.json";
constexpr std::chrono::milliseconds kSettingsRetry{250};

Result<ClusterRanges> loadInitialRanges(const QString &stateDirectory)
{
    const QString path = stateDirectory + kInitialRangesFile;
    return parseClusterRanges(readOrEmpty(path)).map_error([&path](const Error &error) {
        return error.during("Cannot read " + path);
    });
}

/// Keeps an existing value.
Task<> createKey(store::StoreClient &store, QString key, QByteArray value)
{
    const auto request = store::createRequest(key, value);
    const auto written = co_await store::write(store, request);
    if (!written && written.error().code != code::keyExists)
        co_return fail(written.error().during("Cannot write " + key));
    co_return {};
}

Task<> createPodNetwork(store::StoreClient &store, QByteArray config)
{
    const QString key = kDefaultPrefix + "/config";
    QD_CO_TRY(co_await createKey(store, key, config));
    co_return co_await createKey(store, kAutostartKey, "true");
}

/// The configuration to use, given the stored one and the range that the user wants.
Result<QByteArray>
chooseConfig(const std::optional<QByteArray> &stored, const QString &range, const Subnet &services)
{
    if (!stored) {
        return readUsedRanges().and_then([&](QList<UsedRange> used) {
            used.append({services, "the Service network " + services.text()});
            return choosePodRange(range, used).map(vxlanConfig);
        });
    }
    const auto config = parseNetworkConfig(*stored);
    if (!config)
        return fail(config.error().during("Invalid " + kDefaultPrefix + "/config"));
    if (!range.isEmpty() && parseSubnet(range) != config->network) {
        return fail(
            code::conflict, "The pod network is already " + config->network.text() +
                                ". To change it, set " + kDefaultPrefix + "/config");
    }
    return *stored;
}

} // namespace

Result<void> saveInitialRanges(const QString &stateDirectory, const ClusterRanges &ranges)
{
    return updateFile(stateDirectory + kInitialRangesFile, formatClusterRanges(ranges))
        .map([](bool) {});
}

Task<> storeInitialServiceRange(store::StoreClient &store, QString stateDirectory)
{
    const auto ranges = loadInitialRanges(stateDirectory);
    if (!ranges || ranges->services == kDefaultServiceRange)
        co_return ranges.map([](const ClusterRanges &) {});
    const QByteArray text = ranges->services.text().toLatin1();
    co_return co_await createKey(store, kServiceRangeKey, text);
}

ClusterSettings::ClusterSettings(
    store::StoreClient &store, const control::WorkloadSettings &node, std::function<void()> changed)
    : m_store(store)
    , m_stateDirectory(node.stateDirectory)
    , m_runsContainers(node.unavailable.isEmpty())
    , m_changed(std::move(changed))
    , m_mirror(
          store, {.key = kAutostartKey},
          {.reset = [this](const store::Node *key) { setRequired(key != nullptr); },
           .changed = [this](const store::Event &event) { setRequired(!store::isRemoval(event)); },
           .interrupted = {}})
{
    const auto initial = loadInitialRanges(m_stateDirectory);
    if (initial && initial->pods &&
        ((m_runsContainers && node.overlay != u"off") || initial->arePodsRequested))
        m_initialConfig =
            initial->isEncrypted ? encryptedConfig(*initial->pods) : vxlanConfig(*initial->pods);
    m_isRequired = !m_initialConfig.isEmpty() || QFile::exists(m_stateDirectory + kAutostartFile);
    follow().spawn(this, ignore);
}

Task<> ClusterSettings::follow()
{
    QString reported;
    while (QFile::exists(m_stateDirectory + kInitialRangesFile)) {
        const auto stored = co_await storeInitialRanges();
        if (stored)
            break;
        if (std::exchange(reported, stored.error().text()) != stored.error().text())
            qCWarning(lcNode).noquote() << "Cannot store the cluster's ranges yet:" << reported;
        co_await sleepFor(kSettingsRetry);
    }
    if (!m_runsContainers)
        co_return {};
    // Only a quorum read proves that the key was deleted, and is not merely not replayed yet.
    while (m_isRequired) {
        const auto read = co_await store::quorumGet(m_store, kAutostartKey);
        if (isOkOrKeyNotFound(read)) {
            m_mirror.startFrom(read);
            co_return {};
        }
        co_await sleepFor(kSettingsRetry);
    }
    m_mirror.start();
    co_return {};
}

Task<> ClusterSettings::storeInitialRanges()
{
    auto stored = co_await storeInitialServiceRange(m_store, m_stateDirectory);
    if (stored && !m_initialConfig.isEmpty())
        stored = co_await createPodNetwork(m_store, m_initialConfig);
    co_return stored.and_then([this] { return saveInitialRanges(m_stateDirectory, {}); });
}

void ClusterSettings::setRequired(bool isRequired)
{
    const auto saved = updateFile(m_stateDirectory + kAutostartFile, isRequired ? "1\n" : "");
    if (!saved)
        qCWarning(lcNode).noquote() << saved.error().text();
    if (std::exchange(m_isRequired, isRequired) != isRequired)
        m_changed();
}

Task<> ClusterSettings::enablePodNetwork(QString range)
{
    const QString configKey = kDefaultPrefix + "/config";
    const auto stored = co_await store::quorumGet(m_store, configKey);
    const auto services = co_await store::quorumGet(m_store, kServiceRangeKey);
    if (!isOkOrKeyNotFound(stored) || !isOkOrKeyNotFound(services))
        co_return fail(isOkOrKeyNotFound(stored) ? services.error() : stored.error());
    const QString serviceText = services ? QString::fromLatin1(services->node.value) : QString();
    const auto config = chooseConfig(
        stored ? std::optional(stored->node.value) : std::nullopt, range,
        parseSubnet(serviceText).value_or(kDefaultServiceRange));
    QD_CO_TRY(config);
    co_return co_await createPodNetwork(m_store, *config);
}

} // namespace qd::network
