// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/task.h"
#include "shared/base/clock.h"
#include "shared/protocol/deployment/plan.h"
#include "shared/protocol/deployment/record.h"

#include <QHash>
#include <QTimer>

namespace qd::deploy {

inline constexpr int kLogLines = 20;
inline constexpr int kMaxLogBytes = 64 << 10;
inline constexpr int kMaxListed = 500;

/// One image of a workload.
struct ImageNeed {
    QJsonObject workload;
    QStringList nodes; ///< of its pods
    QString image;
    QString policy;        ///< an imagePullPolicy; "Always" ignores `pin`
    QString pin;           ///< empty: whatever the name means
    bool isExact = false;  ///< otherwise an imported image takes precedence over `pin`
    QString previous;      ///< the pin that runs, which has to stay available
    bool restarts = false; ///< even if the image stays the same
};

struct ImagePins {
    QString pin;
    QString previous;
};

/// A workload whose pods a deployment replaces.
struct DatabaseNeed {
    Change change;
    Options options;
    QString deploymentId;
    int revision = 0;                            ///< the one that runs
    kube::StringMap images = {}, oldImages = {}; ///< the pins, by imageKey()
    QStringList restored = {};                   ///< the claims that get other data
};

struct DataCopy {
    QString backup;
    QStringList warnings;
    QString undo = {};      ///< how to get back the data that a restore has replaced
    QString restoreId = {}; ///< names that data, if the target has chosen the ID
};

/// The cluster, with the rights of a deployment's author. It must outlive its tasks.
class Target {
public:
    struct Request {
        QByteArray method = "GET";
        QString path = {};
        QList<std::pair<QString, QString>> query = {};
        QJsonObject body = {};
        QByteArray contentType = "application/json";
    };
    enum Verb { Create, Apply, Replace, Merge };

    /// The clock must outlive it.
    Target(QString defaultNs, const Clock &clock)
        : m_ns(std::move(defaultNs))
        , m_clock(clock)
    {
    }
    virtual ~Target() = default;
    Q_DISABLE_COPY_MOVE(Target)

    /// It ignores later steps of the wall clock, which would end a wait early.
    qint64 nowMs() const { return m_epochMs + m_clock.monotonicMs(); }
    virtual Task<QJsonObject> send(Request request) = 0;
    virtual Task<QByteArray> readLog(QJsonObject pod, QString container, bool previous) = 0;
    /// These fail with code::unsupported if this target cannot do it.
    virtual Task<ImagePins> pull(ImageNeed need) = 0;
    virtual Task<DataCopy> backUp(QStringList claims);
    /// Fails if the data is gone, or the author may not restore it. Changes nothing.
    virtual Task<> checkData(DataPoint data);
    /// A repetition with the same `id` continues the first attempt.
    virtual Task<DataCopy> restore(DataPoint data, QString id);
    /// Fails with kOtherMajor if the new image must not run on the data. Returns the upgrade that
    /// the data needs, or the load, if the options ask for one. By default, it cannot see any data.
    virtual Task<DatabaseUpgrade> checkDatabase(DatabaseNeed need);
    /// Like restore(), with the data that the upgrade's pod has left.
    virtual Task<> switchToUpgraded(DatabaseUpgrade upgrade, QString id, QString deploymentId);
    virtual Task<> runHelm(bool rollsBack);

    QString namespaceOf(const QJsonObject &manifest) const;
    /// Fails with code::badInput if the kind is not served. Discovery is read once.
    Task<QString> collectionOf(QJsonObject manifest);
    /// The stored object; empty if it, or its kind, does not exist.
    Task<QJsonObject> find(QJsonObject manifest);
    /// At most kMaxListed objects with the manifest's kind and namespace.
    Task<QList<QJsonObject>> list(QJsonObject manifest, QString labelSelector);
    /// Without that limit.
    Task<QList<QJsonObject>> listAll(QJsonObject manifest, QString labelSelector = {});
    Task<QList<QJsonObject>> podsOf(QJsonObject workload);
    Task<QJsonObject> write(Verb verb, QJsonObject object, bool isDryRun = false);
    /// Deletes only this incarnation, if it exists. A workload remains until its pods are gone.
    Task<> erase(QJsonObject stored);
    /// Ends once a watched object has changed since the previous call, or after the limit.
    Task<> awaitChange(std::chrono::milliseconds limit);

    QStringList warnings; ///< of the server's responses, until a planner takes them

protected:
    /// Called before the first wait. A change that it does not report is seen after the limit.
    virtual void startWatching() {}
    void noteChange();

private:
    Task<QString> pathOf(QJsonObject manifest);
    Task<QList<QJsonObject>> listPages(QJsonObject manifest, QString labelSelector, int maxPages);

    QString m_ns;
    const Clock &m_clock;
    qint64 m_epochMs = m_clock.wallUs() / 1000 - m_clock.monotonicMs();
    QHash<QString, QJsonObject> m_resources; ///< by apiVersion and kind
    QTimer m_wake;
    bool m_isWatching = false;
    bool m_hasChanged = false;
};

/// Only what identifies it.
QJsonObject referenceTo(const QJsonObject &object);
/// An object of the core group, or a Deployment, ReplicaSet, Job or NetworkPolicy.
QJsonObject referenceTo(const QString &kind, const QString &ns, const QString &name = {});

} // namespace qd::deploy
