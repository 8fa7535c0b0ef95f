// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/api/workload_streams.h"
#include "console/models/common/feature_model.h"

namespace qd::models {

/// An interactive command on a pseudo-terminal in a container.
class ContainerProcess : public qd::models::FeatureModel {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(bool running READ isRunning NOTIFY changed)
    /// Why the command has ended; empty until it has.
    Q_PROPERTY(QString outcome READ outcome NOTIFY changed)
public:
    using FeatureModel::FeatureModel;

    bool isRunning() const { return m_stream != nullptr; }
    QString outcome() const { return m_outcome; }
    Q_INVOKABLE void
    start(const QString &id, const QString &node, const QString &command, int columns, int rows);
    Q_INVOKABLE void write(const QByteArray &bytes);
    Q_INVOKABLE void resize(int columns, int rows);

Q_SIGNALS:
    void changed();
    void output(const QByteArray &bytes);

private:
    void setClient(qd::session::Client *client) override;
    void finish(const QString &outcome);

    session::Client *m_client = nullptr;
    std::unique_ptr<session::ContainerStream> m_stream;
    QString m_outcome;
};

} // namespace qd::models
