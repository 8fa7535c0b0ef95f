// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/cluster_models.h"
#include "console/models/common/staleness_model.h"
#include "console/models/common/undo_stack.h"
#include "shared/protocol/model/store_entry.h"

namespace qd::capture {
class ReplayClient;
} // namespace qd::capture

namespace qd::models {

/// The part of a session that any workspace may use: the connection and the shared models.
/// ConsoleSession derives from it, keeps it up to date and adds the models of single workspaces.
class ClusterSession : public QObject {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("made by the program")
    Q_PROPERTY(Link link READ link NOTIFY linkChanged)
    Q_PROPERTY(QString trouble READ trouble NOTIFY linkChanged)
    Q_PROPERTY(QString clusterName READ clusterName NOTIFY linkChanged)
    Q_PROPERTY(QString nodeName READ nodeName NOTIFY linkChanged)
    Q_PROPERTY(QString role READ role NOTIFY linkChanged)
    Q_PROPERTY(bool mayOperate READ mayOperate NOTIFY linkChanged)
    Q_PROPERTY(bool mayAdminister READ mayAdminister NOTIFY linkChanged)
    Q_PROPERTY(QString profile READ profile NOTIFY linkChanged)
    Q_PROPERTY(bool readOnly READ isReadOnly WRITE setReadOnly NOTIFY readOnlyChanged)
    Q_PROPERTY(bool readOnlyLocked READ isReadOnlyLocked NOTIFY linkChanged)
    Q_PROPERTY(bool recorded READ isRecorded NOTIFY linkChanged)
    Q_PROPERTY(qd::models::StalenessModel *staleness READ staleness CONSTANT)
    Q_PROPERTY(qd::models::NodesModel *nodes READ nodes CONSTANT)
    Q_PROPERTY(qd::models::UnitsModel *units READ units CONSTANT)
    Q_PROPERTY(qd::models::RaftModel *raft READ raft CONSTANT)
    Q_PROPERTY(qd::models::UndoStack *undoStack READ undoStack CONSTANT)
public:
    /// Offline: no cluster chosen. Connecting: never been up. Lost: was up, what is shown is old.
    enum Link { Offline, Connecting, Live, Lost };
    Q_ENUM(Link)

    Link link() const { return m_link; }
    QString trouble() const { return m_trouble; }
    QString clusterName() const { return m_clusterName; }
    QString nodeName() const { return m_nodeName; }
    QString role() const { return m_role; }
    bool mayAdminister() const { return !m_readOnly && m_role == QLatin1String("admin"); }
    bool mayOperate() const { return !m_readOnly && m_role != QLatin1String("viewer"); }
    /// For a capture, its name.
    QString profile() const { return m_profile; }
    /// client() refuses every change. It is remembered per profile.
    bool isReadOnly() const { return m_readOnly; }
    virtual void setReadOnly(bool readOnly) = 0;
    /// Read-only mode cannot be turned off: in a capture, and after lockReadOnly().
    bool isReadOnlyLocked() const { return m_readOnlyLocked || isRecorded(); }
    /// The session shows a capture.
    bool isRecorded() const { return m_replay != nullptr; }
    /// Null unless the session shows a capture.
    capture::ReplayClient *replay() const { return m_replay; }

    /// Null while no cluster is selected.
    session::Client *client() const { return m_client.get(); }
    StalenessModel *staleness() { return &m_staleness; }
    NodesModel *nodes() { return &m_nodes; }
    UnitsModel *units() { return &m_units; }
    RaftModel *raft() { return &m_raft; }
    UndoStack *undoStack() { return &m_undoStack; }

Q_SIGNALS:
    /// Emitted with the new client, and with null before that client is destroyed.
    void clientChanged(qd::session::Client *client);
    void linkChanged();
    void readOnlyChanged();
    /// An act was done, or was not: for the user, once.
    void done(const QString &what);
    void failed(const QString &what, const QString &why);
    /// Emit this to open an object in its workspace. qml/README.md lists the kinds.
    void showObject(const QString &kind, const QString &key, const QString &node);
    /// Emit this for a problem that the user did not cause. The shell shows it and keeps it in the
    /// notification history. `kind`, `key` and `node` are as in showObject(), and may be empty.
    void notify(
        int tone, const QString &title, const QString &text, const QString &kind,
        const QString &key, const QString &node);
    /// The user has saved a key in the editor. `before` has no index if the key is new.
    void keyWritten(const qd::StoreEntry &before, const qd::StoreEntry &after);

protected:
    ClusterSession(const Clock &clock, QObject *parent)
        : QObject(parent)
        , m_staleness(clock)
    {
    }

    std::unique_ptr<session::Client> m_client;
    capture::ReplayClient *m_replay = nullptr; ///< inside m_client
    bool m_readOnly = false;
    bool m_readOnlyLocked = false;
    Link m_link = Offline;
    QString m_profile;
    QString m_trouble;
    QString m_clusterName;
    QString m_nodeName;
    QString m_role;
    StalenessModel m_staleness;
    NodesModel m_nodes;
    UnitsModel m_units;
    RaftModel m_raft;
    UndoStack m_undoStack;
};

} // namespace qd::models
