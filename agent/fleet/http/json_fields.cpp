// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/http/json_fields.h"

#include "agent/fleet/engine/documents.h"

namespace qd::fleet::v1 {

void JsonFields::add(const char *name, const QByteArray &json)
{
    if (!m_fields.isEmpty())
        m_fields += ',';
    m_fields += '"' + QByteArray(name) + "\":" + json;
}

JsonFields &JsonFields::text(const char *name, const QString &value)
{
    if (!value.isEmpty())
        add(name, jsonText(value));
    return *this;
}

JsonFields &JsonFields::map(const char *name, const QMap<QString, QString> &value)
{
    if (!value.isEmpty())
        add(name, jsonObject(value));
    return *this;
}

JsonFields &JsonFields::list(const char *name, const QByteArrayList &items)
{
    if (!items.isEmpty())
        add(name, '[' + items.join(',') + ']');
    return *this;
}

} // namespace qd::fleet::v1
