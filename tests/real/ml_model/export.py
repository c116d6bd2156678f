"""Writes real models into the current folder, with inputs and what Python's onnxruntime gives.

export.py [minilm]

Each record of NAME.cases is a count of bytes in 64 bits, and those bytes.
"""

import shutil
import struct
import sys
from pathlib import Path
from typing import Any

import numpy as np
import onnx
import onnxruntime
from huggingface_hub import hf_hub_download
from skl2onnx import to_onnx
from sklearn.datasets import load_iris
from sklearn.ensemble import RandomForestClassifier
from sklearn.linear_model import LogisticRegression
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler

MINILM = "Xenova/all-MiniLM-L6-v2"
START, END = 101, 102  # its tokens around a text


def record(values: Any, kind: type) -> bytes:
    data = np.asarray(values, dtype=kind).tobytes()
    return struct.pack("Q", len(data)) + data


def classifier(name: str, estimator: Any) -> None:
    x, y = load_iris(return_X_y=True)
    x = np.float32(x)
    onnx.save(to_onnx(estimator.fit(x, y), x[:1], target_opset=17), f"{name}.onnx")
    session = onnxruntime.InferenceSession(f"{name}.onnx")
    cases = b""
    for row in np.random.default_rng(1).permutation(x):
        label, (shares,) = session.run(None, {"X": row[None]})
        cases += record(row, np.float32) + record([*label, *shares.values()], np.float32)
    Path(f"{name}.cases").write_bytes(cases)


def minilm() -> None:
    shutil.copyfile(hf_hub_download(MINILM, "onnx/model.onnx"), "minilm.onnx")
    words = np.random.default_rng(1)
    session = onnxruntime.InferenceSession("minilm.onnx")
    cases = b""
    for i in range(60):
        ids = np.array([[START, *words.integers(2000, 30000, 3 + i % 3 * 4), END]])
        (state,) = session.run(
            None, {"input_ids": ids, "attention_mask": ids * 0 + 1, "token_type_ids": ids * 0})
        cases += record(ids, np.int64) + record(state, np.float32)
    Path("minilm.cases").write_bytes(cases)


onnxruntime.disable_telemetry_events()
classifier("logistic", make_pipeline(StandardScaler(), LogisticRegression()))
classifier("forest", RandomForestClassifier(20, random_state=1))
if sys.argv[1:] == ["minilm"]:
    minilm()
