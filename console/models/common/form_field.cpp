// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/common/form_field.h"

#include "shared/formats/unitfile/words.h"

#include <QObject>

namespace qd::models {

Result<QStringList> splitFormField(const QString &field, const QString &text)
{
    auto words = unitfile::splitWords(text.trimmed(), unitfile::WordReader::Lenient);
    if (!words)
        return fail(words.error().during(QObject::tr("Invalid %1").arg(field)));
    return words;
}

} // namespace qd::models
