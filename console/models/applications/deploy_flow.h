// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/app_sources/pipeline.h"
#include "console/models/applications/applications_model.h"

namespace qd::models {

/// Plans and executes one deployment, rollback or removal at a time.
class DeployFlow : public qd::models::FeatureModel {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(Stage stage MEMBER m_stage NOTIFY changed)
    Q_PROPERTY(QString error MEMBER m_error NOTIFY changed)
    Q_PROPERTY(QString key READ key NOTIFY changed)
    /// {name, note, tone}: the warnings and the plan, then its progress; or the revisions. A step
    /// may have a `sign` (+, ~ or −), a `title` without Kubernetes' names, and `isFolded`.
    Q_PROPERTY(QVariantList steps MEMBER m_steps NOTIFY changed)
    Q_PROPERTY(QStringList deletedVolumes READ deletedVolumes NOTIFY changed)
    /// Those of them whose data does not reach the trash.
    Q_PROPERTY(QStringList lostVolumes MEMBER m_lostVolumes NOTIFY changed)
    /// What must not be overlooked before Apply.
    Q_PROPERTY(QStringList notices MEMBER m_notices NOTIFY changed)
    /// The build, upload or phase that is in progress.
    Q_PROPERTY(QString activity MEMBER m_activity NOTIFY changed)
    Q_PROPERTY(QString log READ log NOTIFY changed)
    /// In a rollback: the backup with the last data of that revision, if there is one.
    Q_PROPERTY(QString backup MEMBER m_backup NOTIFY changed)
    /// The plan changes PostgreSQL's major version.
    Q_PROPERTY(bool offersUpgrade READ offersUpgrade NOTIFY changed)
    Q_PROPERTY(bool isUpdate READ isUpdate NOTIFY changed)
    Q_PROPERTY(bool canUndo READ canUndo NOTIFY changed)
    /// If set, a cluster without an issuer gets Let's Encrypt, whose terms the user has accepted.
    Q_PROPERTY(QString acmeEmail MEMBER m_acmeEmail NOTIFY changed)
    /// Disconnecting or reset() would interrupt the change.
    Q_PROPERTY(bool needsWindow READ needsWindow NOTIFY changed)
public:
    enum Stage { Editing, Loading, History, Review, Running, Finished };
    Q_ENUM(Stage)

    QString key() const
    {
        return m_proposal.plan.application.ns + u'/' + m_proposal.plan.application.name;
    }
    QStringList deletedVolumes() const;
    bool offersUpgrade() const;
    QString log() const;
    bool isUpdate() const { return !m_isRemoval && m_proposal.plan.baseRevision > 0; }
    bool canUndo() const;
    bool needsWindow() const;
    Q_INVOKABLE int baseRevision() const { return m_proposal.plan.baseRevision; }
    /// Abandons what is in progress.
    Q_INVOKABLE void reset();
    /// `editedKey` is the application that the user means to change, if any.
    Q_INVOKABLE void
    plan(const QString &source, const QVariantMap &fields, const QString &editedKey);
    /// `data` is "keep", "delete" for the volumes, or "all" for a Compose project's directories
    /// too.
    Q_INVOKABLE void
    planRemoval(qd::models::ApplicationsModel *list, const QString &key, const QString &data);
    Q_INVOKABLE void apply(bool rollsBack, bool backsUp, bool restoresData, bool upgrades);
    /// Rolls back a running deployment. Any other step stops where it is.
    Q_INVOKABLE void abort();
    /// See deploy::revisions(). `revision` is the one to propose; 0 for the previous one.
    Q_INVOKABLE void loadHistory(const QString &key, const QString &source, int revision);
    Q_INVOKABLE int proposedStep() const;
    /// Plans it. A Deployment's template is restored at once.
    Q_INVOKABLE void rollBack(int step);
    /// The rows of a DiffView.
    Q_INVOKABLE QVariantList diffOf(int step) const;
    /// With `corrects`, they are those of the last deployment if that was rolled back.
    Q_INVOKABLE void loadFields(const QString &key, const QString &source, bool corrects);

Q_SIGNALS:
    void changed();
    void fieldsLoaded(const QVariantMap &fields);

private:
    void setClient(session::Client *client) override;
    void run(Task<> task, Stage during, Stage after);
    void setStep(const QString &name, Tone::Value tone, const QString &note);
    Task<> readHistory(deploy::Application application);
    Task<definition::Proposal> planSource(QString source, QJsonObject fields);
    Task<definition::Proposal> planRollback(int step);
    Task<> review(Task<definition::Proposal> planning);
    Task<> reviewDomains();
    Task<> readFields(deploy::Application application, bool corrects);
    Task<definition::Draft> withBuilds(definition::Draft draft, bool rebuilds);
    void showTransfer(const QString &step, qint64 doneBytes, qint64 totalBytes);
    Task<> execute(deploy::Options options);
    Task<> rollOut(deploy::Options options, deploy::Progress progress);

    kubeclient::Client m_kube{std::shared_ptr<kubeclient::Transport>()};
    session::Client *m_direct = nullptr; ///< has the credentials for helm
    Stage m_stage = Editing;
    QString m_error;
    QStringList m_warnings;
    QVariantList m_steps;
    QList<deploy::Revision> m_history;
    definition::Proposal m_proposal;
    QString m_acmeEmail;
    bool m_needsIngress = false;
    bool m_needsIssuer = false;
    bool m_isRemoval = false;
    QStringList m_lostVolumes;
    bool m_wantsAbort = false;
    bool m_canUpload = true;
    int m_proposedRevision = 0;
    QString m_editedKey;
    QString m_shownKey; ///< the application whose settings are all in the fields
    QStringList m_notices;
    QString m_activity;
    QString m_backup;
    QList<std::pair<QString, QString>> m_domains; ///< the step, and NAMESPACE/NAME of the Ingress
    deploy::Deployment m_deployment;
    TaskHandle m_task;
};

} // namespace qd::models
