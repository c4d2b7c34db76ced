"""Measurements on rendered figures, shared by the tests of the command, the package and the page."""

import numpy as np
from PIL import Image

# Linear RGB as seen with full protanopia, deuteranopia and tritanopia: Machado, Oliveira and
# Fernandes 2009, IEEE Transactions on Visualization and Computer Graphics 15, 1291.
VISIONS = {
    "normal": np.eye(3),
    "protanopia": [[0.152, 1.053, -0.205], [0.115, 0.786, 0.099], [-0.004, -0.048, 1.052]],
    "deuteranopia": [[0.367, 0.861, -0.228], [0.280, 0.673, 0.047], [-0.012, 0.043, 0.969]],
    "tritanopia": [[1.256, -0.077, -0.179], [-0.078, 0.931, 0.148], [0.005, 0.691, 0.304]],
}
COUNT = 40


def mathieu(damping=None):
    """Return a job with the three stability outputs, and only tongues that its grid resolves."""
    return {
        "equations": f"z'' + {damping}*z' + (a - 2*q*cos(2*t))*z = 0" if damping else "z'' + (a - 2*q*cos(2*t))*z = 0",
        "start": {"z": 1, "z'": 0},
        "grid": {
            "q": {"from": 0, "to": 5, "count": COUNT},
            "a": {"from": -2, "to": 8, "count": COUNT},
        },
        "output": ["stable", "mu", "trace"],
    }


def read(file):
    with Image.open(file) as image:
        return np.asarray(image.convert("RGB")).astype(int)


def find_plot(image):
    """Return the pixels inside the frame of the first plot."""
    ink = (image.max(axis=2) < 110) & (np.ptp(image, axis=2) < 16)

    def first_two(lengths):
        lines = np.flatnonzero(lengths > 0.8 * lengths.max())
        gap = np.flatnonzero(np.diff(lines) > 1)[0]
        return slice(lines[gap] + 1, lines[gap + 1])

    return image[first_two(ink.sum(axis=1)), first_two(ink.sum(axis=0))]


def contrast(plot, stable):
    """Return the least WCAG contrast of a stable over an unstable point, for any colour vision.

    `stable[i, j]` is the verdict at column i and row j of the plot, counted from the lower left.
    Points next to a boundary are left out, and a median removes the lines drawn over the colours.
    """
    height, width, _ = plot.shape
    colours = {1: [], -1: []}
    for i in range(1, len(stable) - 1):
        for j in range(1, stable.shape[1] - 1):
            if abs(stable[i - 1 : i + 2, j - 1 : j + 2].sum()) == 9:
                x = int((i + 0.5) / len(stable) * width)
                y = int((1 - (j + 0.5) / stable.shape[1]) * height)
                patch = plot[y - 5 : y + 6, x - 5 : x + 6]
                colours[stable[i, j]].append(np.median(patch, axis=(0, 1)) / 255)
    assert min(map(len, colours.values())) > 100

    def luminance(srgb, vision):
        srgb = np.array(srgb)
        linear = np.where(srgb <= 0.04045, srgb / 12.92, ((srgb + 0.055) / 1.055) ** 2.4)
        return np.clip(linear @ np.transpose(vision), 0, 1) @ [0.2126, 0.7152, 0.0722] + 0.05

    return min(
        luminance(colours[1], vision).min() / luminance(colours[-1], vision).max()
        for vision in VISIONS.values()
    )


def has_clear_edges(image):
    """Return whether nothing is drawn on the outermost pixels, as a cut label would be."""
    return all((edge > 250).all() for edge in (image[0], image[-1], image[:, 0], image[:, -1]))
