// Builds the descriptors of a Protobuf schema and of its imports.
#pragma once
#include <google/protobuf/descriptor.h>

#include "schema.h"

namespace mq::schemas {

namespace pb = google::protobuf;

// Each text is a .proto file, or a FileDescriptorProto in base64. Returns the root.
const pb::FileDescriptor& buildProtobufFiles(const SchemaSource& source, pb::DescriptorPool& pool);

// A schema cannot replace a built-in file, so the fields of such a file's types are known.
bool isBuiltInFile(const std::string& name);

}  // namespace mq::schemas
