// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QDBusConnection>
#include <QDBusMessage>
#include <QTimer>
#include <QVariantMap>
#include <functional>
#include <memory>

namespace qd::nodeunits {

/// code::nodeUnreachable: the unit engine of this node cannot be reached.
Error noEngine();

/// Whom QtDBus tells what an engine says, as long as one connection lasts.
class EngineEar : public QObject {
    Q_OBJECT
Q_SIGNALS:
    void heard(const QDBusMessage &message);
};

/// A connection to this machine's unit engine for one purpose: asks and never waits, and hears the
/// engine's signals. Who needs it makes one, and lets it go afterwards: an engine tells each peer
/// everything.
class EngineBus : public QObject {
    Q_OBJECT
public:
    struct Setup {
        QString socket; ///< path of the engine's private socket; empty: the system bus
        int retryMs = 500;
        int callMs = 10'000;
    };
    using Answer = std::function<void(const Result<QVariantList> &)>;
    using Properties = std::function<void(const Result<QVariantMap> &)>;

    explicit EngineBus(Setup setup, QObject *parent = nullptr);
    ~EngineBus() override;

    /// Connects; says whether it has worked.
    bool open();
    /// Connects, and again whenever it has to; connected() tells of each time.
    void keepOpen();
    bool isOpen() const { return m_bus && m_bus->isConnected(); }

    /// A method of the manager. Errors: code::nodeUnreachable without an engine, code::notFound,
    /// code::badInput, code::conflict for whatever it refuses.
    void manager(const QString &method, const QVariantList &arguments, Answer done);
    /// All properties of an object's interface; "" = of all its interfaces.
    void properties(const QString &path, const QString &interface, Properties done);

Q_SIGNALS:
    void connected();
    /// The connection has ended; told once. Who hears it may let go of this.
    void lost();
    void unitNew(const QString &unit);
    void unitRemoved(const QString &unit);
    void jobNew(quint32 id, const QString &unit);
    void jobRemoved(quint32 id, const QString &unit, const QString &result);
    void changed(const QString &path, const QString &interface, const QVariantMap &values);
    void filesChanged();
    /// The engine has read all its files anew.
    void reloaded();

private:
    void drop();
    void listen();
    void take(const QDBusMessage &message);
    void call(const QDBusMessage &message, Answer done);

    Setup m_setup;
    QString m_name;
    std::unique_ptr<QDBusConnection> m_bus;
    std::unique_ptr<EngineEar> m_ear;
    QTimer m_retry;
    bool m_told = false; ///< that it is connected
};

} // namespace qd::nodeunits
