// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/api/cluster_api.h"
#include "console/models/common/words.h"
#include "registration.h"
#include "shared/base/clock.h"

#include <QAbstractListModel>
#include <QPointer>
#include <QTimer>
#include <map>
#include <memory>

namespace qd::models {

/// The services that register in the store with a time to live, as sidekicks do it (K12-K18, K32):
/// every key with a time to live below a folder, from the store's own events.
class ServiceBoard : public QAbstractListModel {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("made by the session")
    Q_PROPERTY(Phase phase READ phase NOTIFY changed)
    Q_PROPERTY(QString errorText READ errorText NOTIFY changed)
    Q_PROPERTY(QString folder READ folder WRITE setFolder NOTIFY changed)
    Q_PROPERTY(int count READ count NOTIFY changed)
    Q_PROPERTY(int upCount READ upCount NOTIFY changed)
    Q_PROPERTY(int samples READ samples CONSTANT)
    Q_PROPERTY(QString currentKey READ currentKey WRITE setCurrentKey NOTIFY changed)
    Q_PROPERTY(int currentRow READ currentRow NOTIFY changed)
    Q_PROPERTY(QVariantMap current READ current NOTIFY changed)
public:
    enum Phase { Idle, Loading, Ready, Failed };
    Q_ENUM(Phase)
    enum Role {
        KeyRole = Qt::UserRole,
        NameRole,
        ServiceRole, ///< the folder that the key is in
        RecordRole,
        StateRole,
        ToneRole,
        SinceRole, ///< seconds
        LeftRole,  ///< seconds; -1: not there, or not known
        FlapsRole,
        TeethRole ///< LeftRole second by second, the newest last
    };
    static constexpr qint64 kForgetMs = 3'600'000; ///< what is gone for so long is not shown

    explicit ServiceBoard(const Clock &clock, QObject *parent = nullptr);
    ~ServiceBoard() override;

    void setClient(session::Client *client);
    Phase phase() const { return m_phase; }
    QString errorText() const { return m_errorText; }
    QString folder() const { return m_folder; }
    void setFolder(const QString &folder);
    int count() const { return int(m_keys.size()); }
    int upCount() const;
    int samples() const { return Registration::kSamples; }
    QString currentKey() const { return m_currentKey; }
    void setCurrentKey(const QString &key);
    int currentRow() const { return int(m_keys.indexOf(m_currentKey)); }
    /// key, name, service, record (indented when it is JSON), state, tone, left, ttl, flaps,
    /// changes: [{up, how, lasted, ago}], newest first; spans in seconds.
    QVariantMap current() const;
    Q_INVOKABLE QString keyAt(int row) const { return m_keys.value(row); }

    /// A second has passed.
    void tick();

    int rowCount(const QModelIndex &parent = {}) const override;
    QVariant data(const QModelIndex &index, int role) const override;
    QHash<int, QByteArray> roleNames() const override;

Q_SIGNALS:
    void changed();

private:
    struct Service {
        StoreEntry entry;
        qint64 index = 0; ///< of the store, when it was last heard of
        Registration seen;
    };
    void clear();
    void begin();
    void read();
    void takeReading(const Result<session::StoreAnswer> &answer);
    void takeEvent(const session::StoreEvent &event);
    void renew(const StoreEntry &entry, qint64 index);
    void endBelow(const QString &key, const QString &how, qint64 index);
    void drop(const QString &key);
    void lose(const QString &why);
    void refresh();
    QString stateOf(const Service &service) const;
    Tone::Value toneOf(const Service &service) const;

    const Clock &m_clock;
    QPointer<session::Client> m_client;
    std::unique_ptr<session::ByteStream> m_watch;
    QByteArray m_begun;
    QTimer m_second;
    std::map<QString, Service> m_services;
    QStringList m_keys; ///< in order: the rows
    QString m_folder = QStringLiteral("/services");
    QString m_currentKey;
    Phase m_phase = Idle;
    QString m_errorText;
    int m_round = 0; ///< of reading; an answer of an older one does not count
    bool m_isReading = false;
};

} // namespace qd::models
