// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/containers/container_detail.h"

namespace qd::models {

/// The runtime's own description of a container, as indented JSON.
class ContainerInspection : public qd::models::ContainerDetail {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(QString text MEMBER m_text NOTIFY textChanged)
public:
    explicit ContainerInspection(QObject *parent = nullptr);

Q_SIGNALS:
    void textChanged();

private:
    void clear() override;
    void load(session::Client &client) override;

    QString m_text;
    quint64 m_generation = 0; ///< a response to an earlier one is ignored
};

} // namespace qd::models
