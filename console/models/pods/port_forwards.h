// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/pods/pods_model.h"

namespace qd::models {

/// Local ports on 127.0.0.1 that lead to pods. Each new connection goes to a pod that is ready at
/// that time, so a forward survives the replacement of its pod.
class PortForwards : public QObject {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(qd::models::PodsModel *model READ model WRITE setModel NOTIFY changed)
    /// {key, remotePort, localPort, text, state, tone}
    Q_PROPERTY(QVariantList rows READ rows NOTIFY changed)
public:
    explicit PortForwards(QObject *parent = nullptr);
    ~PortForwards() override;

    PodsModel *model() const { return m_model; }
    void setModel(PodsModel *model);
    QVariantList rows() const;
    /// `key` names a pod, workload or service. Local port 0 picks a free one. Returns the error.
    Q_INVOKABLE QString start(const QString &key, int remotePort, int localPort);
    Q_INVOKABLE void stop(int localPort);

Q_SIGNALS:
    void changed();
    void started();

private:
    struct Forward;
    void choosePod(Forward &forward);
    void accept(Forward &forward);

    QPointer<PodsModel> m_model;
    std::map<int, std::unique_ptr<Forward>> m_forwards; ///< by local port
};

} // namespace qd::models
