// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/node_rows.h"
#include "shared/protocol/model/container.h"

namespace qd::models {

/// The rows of the `containers` collection.
class ContainerTable : public QD_NODE_ROW_TABLE(Container) {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("created by ContainersModel")
    Q_PROPERTY(QString summary READ summary NOTIFY applied)
    Q_PROPERTY(int unreachableCount READ unreachableCount NOTIFY applied)
    /// The verbs of container.act that apply to the current container's state.
    Q_PROPERTY(QStringList currentVerbs READ currentVerbs NOTIFY currentChanged)
public:
    enum Columns { State, Name, ImageName, NodeName, Runtime, Address, Ports, Owner, Created, Id };
    Q_ENUM(Columns)
    explicit ContainerTable(QObject *parent = nullptr);

    QString summary() const;
    QStringList currentVerbs() const { return verbsOf(currentKey()); }
    Q_INVOKABLE QStringList verbsOf(const QString &id) const;

protected:
    Tone::Value toneOfRow(const Container &row) const override;
};

} // namespace qd::models
