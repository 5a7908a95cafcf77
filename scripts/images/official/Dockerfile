# Tags an unmodified image as a stand-in. BASE is the official image, or the shared base if the server needs only Java.
ARG BASE
FROM ${BASE}
