"""A runtime of MLServer for ONNX files."""

import numpy as np
import onnxruntime
from mlserver import MLModel
from mlserver.codecs import NumpyCodec
from mlserver.types import InferenceRequest, InferenceResponse, ResponseOutput


class Onnx(MLModel):
    async def load(self) -> bool:
        onnxruntime.disable_telemetry_events()
        options = onnxruntime.SessionOptions()
        options.intra_op_num_threads = 1
        self.session = onnxruntime.InferenceSession(self.settings.parameters.uri, options)
        self.names = [output.name for output in self.session.get_outputs()]
        return True

    async def predict(self, payload: InferenceRequest) -> InferenceResponse:
        inputs = {it.name: NumpyCodec.decode_input(it) for it in payload.inputs}
        outputs: list[ResponseOutput] = []
        for name, value in zip(self.names, self.session.run(None, inputs)):
            if isinstance(value, list):  # of a ZipMap
                value = np.float32([list(row.values()) for row in value])
            outputs.append(NumpyCodec.encode_output(name, value))
        return InferenceResponse(model_name=self.name, outputs=outputs)
