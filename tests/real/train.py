"""train.py SET: write table.c and table.csv, and print the AUC of Python's XGBoost.

SET is a data set that scikit-learn ships. Or it is ROWSxFEATURES, for random rows without an AUC.
"""

import sys
from pathlib import Path

import numpy
import xgboost
from numpy.typing import NDArray
from sklearn import datasets, metrics

MASK = 2**64 - 1
Numbers = NDArray[numpy.float64]


def splitmix(seed: int, n: int) -> int:
    """The Nth random number after SEED."""
    x = seed + n * 0x9E3779B97F4A7C15 & MASK
    x = (x ^ x >> 30) * 0xBF58476D1CE4E5B9 & MASK
    x = (x ^ x >> 27) * 0x94D049BB133111EB & MASK
    return x ^ x >> 31


def is_held_out(key: int) -> bool:
    """As cells/ml/train/dataset.c chooses."""
    x = 0xCBF29CE484222325
    for byte in key.to_bytes(8, "little"):
        x = (x ^ byte) * 0x100000001B3 & MASK
    return splitmix(x, 1) % 5 == 0


def shuffle(rows: list[int]) -> None:
    """As that file does."""
    for i in range(1, len(rows)):
        other = splitmix(0, i) % (i + 1)
        rows[i], rows[other] = rows[other], rows[i]


def write(features: Numbers, labels: Numbers) -> None:
    names = [f"x{i}" for i in range(features.shape[1])]
    Path("table.c").write_text(
        "#include <cell/cell.h>\n"
        "struct [[db::table, ml::train(y)]] sample {\n"
        f"[[db::key]] uint64_t id; double {', '.join(names)}; bool y; }};\n"
        "int main(void) { return 0; }\n"
    )
    rows = numpy.column_stack([numpy.arange(len(labels)) + 1, features, labels])
    header = ",".join(["id", *names, "y"])
    numpy.savetxt("table.csv", rows, "%.9g", ",", header=header, comments="")


def compare(name: str) -> None:
    features, target = getattr(datasets, f"load_{name}")(return_X_y=True)
    labels = target > target.mean()
    write(features, labels)
    held_out = numpy.array([is_held_out(i + 1) for i in range(len(labels))])
    rows = [i for i in range(len(labels)) if not held_out[i]]
    shuffle(rows)
    x, y, n = features[rows], labels[rows], len(rows) // 5
    # These are the defaults since version 2.
    settings = {"n_jobs": 1, "tree_method": "hist", "base_score": y.mean()}
    trial = xgboost.XGBClassifier(early_stopping_rounds=10, **settings)
    trial.fit(x[n:], y[n:], eval_set=[(x[:n], y[:n])], verbose=False)
    model = xgboost.XGBClassifier(n_estimators=trial.best_iteration + 1, **settings).fit(x, y)
    print(metrics.roc_auc_score(labels[held_out], model.predict_proba(features[held_out])[:, 1]))


def invent(rows: int, width: int) -> None:
    random = numpy.random.default_rng(1)
    features = random.normal(size=(rows, width)).round(3)
    labels = features[:, 0] * features[:, 1] + features[:, 2] > random.normal(size=rows)
    # XGBoost needs more memory for a matrix with gaps. This value is absent.
    features[::10, -1] = 1e300
    write(features, labels)


if sys.argv[1][0].isdigit():
    invent(*map(int, sys.argv[1].split("x")))
else:
    compare(sys.argv[1])
