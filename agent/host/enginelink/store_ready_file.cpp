// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/enginelink/store_ready_file.h"

#include "shared/base/log.h"

#include "agent/store/client/operations.h"
#include <QDir>
#include <QFile>
#include <QFileInfo>
#include <QTimer>
#include <memory>

namespace qd::enginelink {

namespace {

constexpr int kProbeRetryMs = 250;

class StoreReadyFile : public QObject {
public:
    StoreReadyFile(store::StoreClient &store, const fleet::UnitBackend &engine, QString path)
        : m_store(store)
        , m_engine(engine)
        , m_path(std::move(path))
    {
        QFile::remove(m_path); // left by an agent that crashed
        connect(
            &engine, &fleet::UnitBackend::connectionChanged, this, &StoreReadyFile::createIfReady);
        probe();
    }
    ~StoreReadyFile() override { QFile::remove(m_path); }

private:
    void probe()
    {
        const QString key = QStringLiteral("/_ready"); // need not exist
        store::quorumGet(m_store, key).spawn(this, [this](const Result<store::Event> &event) {
            // A worker is refused the key, but only after a quorum has responded.
            m_storeServes = isOkOrKeyNotFound(event) || event.error().code == code::denied;
            if (m_storeServes)
                createIfReady();
            else
                QTimer::singleShot(kProbeRetryMs, this, &StoreReadyFile::probe);
        });
    }

    void createIfReady() const
    {
        if (!m_storeServes || !m_engine.isConnected())
            return;
        QFile file(m_path);
        if (!file.open(QIODevice::WriteOnly) && QFileInfo(m_path).dir().exists())
            qCWarning(lcNode).noquote() << "Cannot create" << m_path + u':' << file.errorString();
    }

    store::StoreClient &m_store;
    const fleet::UnitBackend &m_engine;
    QString m_path;
    bool m_storeServes = false;
};

} // namespace

control::Feature
startStoreReadyFile(const control::FeatureContext &context, const fleet::UnitBackend &engine)
{
    if (context.journalDirectory.isEmpty()) // the unit engine is systemd
        return nullptr;
    return std::make_unique<StoreReadyFile>(
        context.store, engine,
        QFileInfo(context.engineSocket).path() + QStringLiteral("/store.ready"));
}

} // namespace qd::enginelink
