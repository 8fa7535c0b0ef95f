// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/applications/applications_model.h"

namespace qd::models {

/// Plans and executes one deployment, rollback or removal at a time.
class DeployFlow : public qd::models::FeatureModel {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(Stage stage MEMBER m_stage NOTIFY changed)
    Q_PROPERTY(QString error MEMBER m_error NOTIFY changed)
    Q_PROPERTY(QString key READ key NOTIFY changed)
    /// {name, note, tone}: the warnings and the plan, then its progress; or the revisions.
    Q_PROPERTY(QVariantList steps MEMBER m_steps NOTIFY changed)
    Q_PROPERTY(QStringList deletedVolumes READ deletedVolumes NOTIFY changed)
public:
    enum Stage { Editing, Loading, History, Review, Running, Finished };
    Q_ENUM(Stage)

    QString key() const { return m_plan.application.ns + u'/' + m_plan.application.name; }
    QStringList deletedVolumes() const;
    /// Abandons what is in progress.
    Q_INVOKABLE void reset();
    Q_INVOKABLE void plan(const QString &source, const QVariantMap &fields);
    /// `data` is "keep", "delete" for the volumes, or "all" for a Compose project's directories
    /// too.
    Q_INVOKABLE void
    planRemoval(qd::models::ApplicationsModel *list, const QString &key, const QString &data);
    Q_INVOKABLE void apply();
    /// See deploy::revisions().
    Q_INVOKABLE void loadHistory(const QString &key, const QString &source);
    /// Plans it. A Deployment's template is restored at once.
    Q_INVOKABLE void rollBack(int step);
    /// The rows of a DiffView.
    Q_INVOKABLE QVariantList diffOf(int step) const;
    /// The fields of the newest loaded revision.
    Q_INVOKABLE QJsonObject lastFields() const { return m_history.value(0).application.input; }

Q_SIGNALS:
    void changed();

private:
    void setClient(session::Client *client) override;
    void run(Task<> task, Stage during, Stage after);
    void setStep(const QString &name, Tone::Value tone, const QString &note);
    Task<> readHistory(deploy::Application application);
    Task<deploy::Plan> planSource(deploy::Application app);
    Task<deploy::Plan> planRollback(deploy::Revision revision, deploy::Revision newest);
    Task<> review(Task<deploy::Plan> planning);
    Task<> execute();

    kubeclient::Client m_kube{std::shared_ptr<kubeclient::Transport>()};
    session::Client *m_direct = nullptr; ///< has the credentials for helm
    Stage m_stage = Editing;
    QString m_error;
    QStringList m_warnings;
    QVariantList m_steps;
    QList<deploy::Revision> m_history;
    deploy::Plan m_plan;
    QStringList m_helm; ///< the arguments, if helm executes the plan
    bool m_needsIngress = false;
    bool m_needsIssuer = false;
    TaskHandle m_task;
};

} // namespace qd::models
