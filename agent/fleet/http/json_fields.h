// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <QMap>
#include <QString>

namespace qd::fleet::v1 {

/// A JSON object as fleetd writes it: the fields in the order in which they come, without those
/// that have nothing to say.
class JsonFields {
public:
    JsonFields &text(const char *name, const QString &value);
    JsonFields &map(const char *name, const QMap<QString, QString> &value);
    /// `items`: complete JSON values.
    JsonFields &list(const char *name, const QByteArrayList &items);
    QByteArray json() const { return '{' + m_fields + '}'; }

private:
    void add(const char *name, const QByteArray &json);

    QByteArray m_fields;
};

} // namespace qd::fleet::v1
