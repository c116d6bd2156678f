"""Pillow writes the originals into the current folder, or describes the file that is named."""

import struct
import sys
import zlib
from pathlib import Path

from PIL import ExifTags, Image, ImageCms


def write_huge() -> None:
    """Its header announces 400 million pixels, and its data is that of a small image."""
    data = bytearray(Path("wide.png").read_bytes())
    data[16:24] = struct.pack(">II", 20000, 20000)
    data[29:33] = struct.pack(">I", zlib.crc32(data[12:29]))
    Path("huge.png").write_bytes(data)


def write_unfinished(image: Image.Image) -> None:
    """JPEGs without their end marker. Those named short lack some of the picture too."""
    for name, is_progressive in (("plain", False), ("progressive", True)):
        image.save(f"{name}.jpg", progressive=is_progressive)
        data = Path(f"{name}.jpg").read_bytes()
        Path(f"open-{name}.jpg").write_bytes(data[:-2])
        Path(f"short-{name}.jpg").write_bytes(data[:-8])
    Path("short-of-scan.jpg").write_bytes(data[: data.rindex(b"\xff\xda")])


def write_padded() -> None:
    """JPEGs with an end that is not their own. Those named half lack half of their data."""
    noise = Image.effect_noise((400, 400), 60).convert("RGB")
    for name, is_progressive in (("plain", False), ("progressive", True)):
        noise.save("noise.jpg", progressive=is_progressive)
        data = Path("noise.jpg").read_bytes()
        half = data[: len(data) // 2]
        Path(f"half-{name}-ended.jpg").write_bytes(half + b"\xff\xd9")
        Path(f"half-{name}-zeros.jpg").write_bytes(half + bytes(len(data)))
        Path(f"half-{name}-both.jpg").write_bytes(half + bytes(len(data)) + b"\xff\xd9")
    # The fifth scan has the last band of the brightness. The later ones only add precision.
    scans = data.split(b"\xff\xda")
    for n in (1, 4):
        Path(f"scans-{n}.jpg").write_bytes(b"\xff\xda".join(scans[: n + 1]) + b"\xff\xd9")
    # The first scan says that it leaves out seven bits of its values.
    first = scans[1][:11] + b"\x07" + scans[1][12:]
    Path("scans-coarse.jpg").write_bytes(
        b"\xff\xda".join([scans[0], first, *scans[2:6]]) + b"\xff\xd9"
    )
    data = Path("progressive.jpg").read_bytes()
    Path("whole-rough.jpg").write_bytes(data[: data.rindex(b"\xff\xda")] + b"\xff\xd9")
    data = Path("plain.jpg").read_bytes()
    # Pillow cannot write that coding. But it has no invalid codes, so any data will do.
    head = data[: data.index(b"\xff\xda") + 16].replace(b"\xff\xc0", b"\xff\xc9", 1)
    Path("arithmetic.jpg").write_bytes(head + b"\xff\xd9")
    Path("whole-padded.jpg").write_bytes(data + bytes(999))
    Path("whole-open-padded.jpg").write_bytes(data[:-2] + bytes(999))
    Path("whole-with-film.jpg").write_bytes(data + b"a film")
    # The shortest codes of one colour are zeros.
    Image.new("RGB", (800, 400), "red").save("whole-flat.jpg", optimize=True)
    Path("whole-open-flat.jpg").write_bytes(Path("whole-flat.jpg").read_bytes()[:-2])


def write_all() -> None:
    wide = Image.new("RGB", (800, 400), "blue")
    wide.paste("red", (0, 0, 400, 400))
    for suffix in ("jpg", "png", "webp", "gif", "tiff"):
        wide.save(f"wide.{suffix}")
    wide.convert("CMYK").save("cmyk.jpg")
    Image.new("LA", (10, 10)).save("clear.png")
    Image.new("I;16", (10, 10), 0x20FF).save("deep.png")
    exif = Image.Exif()
    exif[ExifTags.Base.Orientation] = 8
    exif[ExifTags.IFD.GPSInfo] = {ExifTags.GPS.GPSMapDatum: "at-home"}
    profile = ImageCms.ImageCmsProfile(ImageCms.createProfile("sRGB")).tobytes()
    wide.save("turned.jpg", exif=exif, icc_profile=profile)
    Image.new("L", (10, 10), "white").save("grey.jpg", icc_profile=profile)
    grey_profile = profile.replace(b"RGB ", b"GRAY", 1).replace(b"rTRC", b"kTRC")
    wide.save("coloured.jpg", icc_profile=grey_profile)
    swapped = profile.replace(b"bXYZ", b"rXYZ").replace(b"rXYZ", b"bXYZ", 1)
    wide.save("swapped.jpg", icc_profile=swapped)
    Path("cut.jpg").write_bytes(Path("wide.jpg").read_bytes()[:2000])
    write_huge()
    write_unfinished(wide)
    write_padded()


def describe(path: str) -> None:
    """Print the format, the size, and the rounded colour of the top left corner."""
    image = Image.open(path)
    corner = image.convert("RGB").tobytes()[:3]
    colour = "".join("f" if value > 127 else "0" for value in corner)
    print(image.format, f"{image.width}x{image.height}", colour)


if len(sys.argv) > 1:
    describe(sys.argv[1])
else:
    write_all()
