"""usage: abci_fields.py OURS THEIRS

Each field of our descriptor set must be in theirs, with its number, name and type.
"""

import sys
from pathlib import Path

from google.protobuf.descriptor import Descriptor
from google.protobuf.descriptor_pb2 import FileDescriptorSet
from google.protobuf.descriptor_pool import DescriptorPool


def load(path: str, name: str) -> Descriptor:
    pool = DescriptorPool()
    for file in FileDescriptorSet.FromString(Path(path).read_bytes()).file:
        pool.AddSerializedFile(file.SerializeToString())
    message: Descriptor = pool.FindMessageTypeByName(name)
    return message


def compare(ours: Descriptor, theirs: Descriptor) -> None:
    for field in ours.fields:
        other = theirs.fields_by_number[field.number]
        # One message of ours serves for proposed_last_commit and decided_last_commit.
        assert other.name.endswith(field.name), field.full_name
        assert (other.type, other.label) == (field.type, field.label), field.full_name
        if field.message_type:
            compare(field.message_type, other.message_type)
        if field.enum_type:
            for value in field.enum_type.values:
                name = other.enum_type.values_by_number[value.number].name
                assert name.endswith(value.name.split("_")[-1]), value.name


for root in ("Request", "Response"):
    compare(
        load(sys.argv[1], f"cell.abci.v1.{root}"),
        load(sys.argv[2], f"tendermint.abci.{root}"),
    )
