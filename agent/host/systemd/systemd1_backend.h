// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/host/systemd/client.h"
#include "agent/host/systemd/property_cache.h"
#include "agent/host/systemd/systemd1_wire.h"
#include "agent/host/systemd/unit_backend.h"
#include "shared/async/task.h"

#include <QSet>
#include <memory>

namespace qd::fleet {

/// The engine behind org.freedesktop.systemd1 (systemd1-dbus.md 2 to 7): our quarterdeck-unitd on
/// its socket, or systemd on the system bus. Connects again when it comes back.
class Systemd1Backend : public UnitBackend {
    Q_OBJECT
public:
    struct Setup {
        QString socket;      ///< path of the engine's private socket; empty: the system bus
        QString unitsFolder; ///< absolute; the engine must see it under the same path
        int retryMs = 500;
        int callMs = 10'000;
        QStringList environment = {}; ///< see systemd::setManagerEnvironment()
    };
    explicit Systemd1Backend(Setup setup, QObject *parent = nullptr);
    ~Systemd1Backend() override;

    void open() override;
    bool isConnected() const override { return m_connected; }
    QMap<QString, QByteArray> files() const override;
    void load(const QString &unit, const QByteArray &text, Done done) override;
    void unload(const QString &unit, Done done) override;
    void reload(Done done) override;
    void start(const QString &unit, Done done) override;
    void restart(const QString &unit, Done done) override;
    void stop(const QString &unit, Done done) override;
    void kill(const QString &unit, Done done) override;
    void query(const QStringList &units, States done) override;
    QSet<QString> takeChanged() override { return std::exchange(m_changed, {}); }
    void properties(const QString &unit, Properties done) override;
    void processes(const QString &unit, Processes done) override;

private:
    using Answer = systemd::Client::ReplyHandler;
    void introduce();
    void resetState();
    template <class Callback>
    auto guarded(Callback done);
    void manager(const QString &method, const QVariantList &arguments, Answer done);
    void unitProperties(const QString &unit, systemd::Client::PropertiesHandler done);
    void keep(const QString &unit);
    void tellStart(quint32 id, const QString &result);
    void noteChange(const QString &unit);
    void complete(const QList<UnitListRow> &rows, const States &done);
    void refresh(const UnitListRow &row, const Done &done);
    BackendState stateOf(const UnitListRow &row) const;
    Task<> link(QString unit, QByteArray text);
    void unlink(const QString &unit, Done done);
    void checkInMemory(const QString &unit, std::function<void(bool)> done);
    void reloadNow(Done done);
    void startJob(const QString &method, const QString &unit, Done done);
    void enqueue(const QString &method, const QString &unit, Done done);
    Task<> checkStartable(QString unit);
    Task<> checkNotHidden(QString unit);
    Task<> checkTriggeredUnits(QString unit);
    void readFragmentPath(const QString &unit, Done done);
    QString fileOf(const QString &unit) const { return m_setup.unitsFolder + u'/' + unit; }
    bool isSubmitted(const QString &unit) const;
    bool usesSubmittedFile(const QString &unit) const;
    QString hidingFile(const QString &unit) const;

    Setup m_setup;
    systemd::Client m_client;
    bool m_connected = false;
    bool m_needsReload = true;
    QTimer m_deferredReload;
    systemd::PropertyCache m_cache;
    QSet<QString> m_changed;
    QSet<QString> m_kept;            ///< that the engine does not forget although they rest
    QMap<quint32, QString> m_starts; ///< by job: units whose start runs
};

} // namespace qd::fleet
