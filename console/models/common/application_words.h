// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QObject>
#include <qqmlregistration.h>

namespace qd::models {

/// Words the names and messages of applications for people who do not know Kubernetes.
class ApplicationWords : public QObject {
    Q_OBJECT
    QML_ELEMENT
    QML_SINGLETON
public:
    /// "shop" for "shop/shop".
    Q_INVOKABLE static QString name(const QString &key);
    /// Replaces each mention of the application's key by its name().
    Q_INVOKABLE static QString withName(QString text, const QString &key);
    /// As health::plainWords(), and "web" for "Deployment/web".
    Q_INVOKABLE static QString plain(QString text);
    /// In percent of one core.
    static QString cpu(qint64 millicores);
};

} // namespace qd::models
