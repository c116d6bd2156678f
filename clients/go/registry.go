package cell

import (
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// A Registry holds the files and types of one generated package.
//
// The global registries of protobuf panic when two packages hold the same file or
// name. Generated packages stay out of them, so one program can have packages that
// share an import, or two versions of a schema.
//
// A Registry is a Resolver for protojson, prototext and proto.UnmarshalOptions.
// It looks for files and messages in the global registries too, which have the
// well-known types.
type Registry struct {
	protoregistry.Files
	protoregistry.Types
}

// FindFileByPath looks up a file by its path.
func (r *Registry) FindFileByPath(path string) (protoreflect.FileDescriptor, error) {
	if found, err := r.Files.FindFileByPath(path); err == nil {
		return found, nil
	}
	return protoregistry.GlobalFiles.FindFileByPath(path)
}

// FindDescriptorByName looks up a descriptor by its full name.
func (r *Registry) FindDescriptorByName(name protoreflect.FullName) (protoreflect.Descriptor, error) {
	if found, err := r.Files.FindDescriptorByName(name); err == nil {
		return found, nil
	}
	return protoregistry.GlobalFiles.FindDescriptorByName(name)
}

// FindMessageByName looks up a message type by its full name.
func (r *Registry) FindMessageByName(name protoreflect.FullName) (protoreflect.MessageType, error) {
	if found, err := r.Types.FindMessageByName(name); err == nil {
		return found, nil
	}
	return protoregistry.GlobalTypes.FindMessageByName(name)
}

// FindMessageByURL looks up the message type of a google.protobuf.Any.
func (r *Registry) FindMessageByURL(url string) (protoreflect.MessageType, error) {
	if found, err := r.Types.FindMessageByURL(url); err == nil {
		return found, nil
	}
	return protoregistry.GlobalTypes.FindMessageByURL(url)
}
