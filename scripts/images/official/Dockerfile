# An image as it is, under the name of a stand-in: the official one, or the base for a server that needs nothing but Java.
ARG BASE
FROM ${BASE}
