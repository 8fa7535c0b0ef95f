// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/node_rows.h"
#include "shared/protocol/model/image.h"

namespace qd::models {

/// The rows of the `images` collection.
class ImageTable : public QD_NODE_ROW_TABLE(Image) {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("created by ImagesModel")
    Q_PROPERTY(QString summary READ summary NOTIFY applied)
    Q_PROPERTY(int unreachableCount READ unreachableCount NOTIFY applied)
public:
    enum Columns {
        State,
        Name,
        NodeName,
        Runtime,
        Size,
        Containers,
        Imported,
        Digest,
        Created,
        Signer
    };
    Q_ENUM(Columns)
    explicit ImageTable(QObject *parent = nullptr);

    QString summary() const;

protected:
    Tone::Value toneOfRow(const Image &row) const override;
};

} // namespace qd::models
