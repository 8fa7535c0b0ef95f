// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/app_sources/fields.h"
#include "shared/protocol/application/form.h"
#include "shared/protocol/application/record.h"
#include "shared/protocol/application/settings.h"

namespace qd::test {

/// What a deployment of the draft would record.
inline Result<deploy::Application> applicationOf(definition::Draft &draft)
{
    QD_TRY(definition::settle(draft));
    const definition::Definition &defined = draft.definition;
    auto rendered = definition::render(defined);
    QD_TRY(rendered);
    if (draft.adjust)
        draft.adjust(rendered->objects);
    deploy::Application app{defined.ns, defined.name, defined.source.kind, rendered->objects};
    definition::storeIn(app, defined);
    return app;
}

/// From the dialog's fields, in the namespace shop.
inline Result<deploy::Application>
formApplication(const QJsonObject &fields, const QString &name = "web")
{
    QD_TRY_ASSIGN(form, definition::fromJson<definition::Form>(fields));
    QD_TRY_ASSIGN(objects, definition::convertForm(name, *form));
    definition::Draft draft{{"shop", name, {.kind = "form", .form = *form}, *objects}};
    definition::takeSettings(draft.definition.settings, fields, definition::Coverage::Everything);
    return applicationOf(draft);
}

inline Result<definition::Definition> definitionOf(const deploy::Application &app)
{
    return definition::definitionIn({deploy::Revision{1, {}, app}});
}

} // namespace qd::test
