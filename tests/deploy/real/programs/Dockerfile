# Adds gunicorn to the image of deploy/run/python.
ARG BASE
FROM $BASE
USER root
RUN apt-get update && apt-get install --yes --no-install-recommends gunicorn
COPY --chmod=644 wsgi.py /app/
USER 1000:1000
CMD ["gunicorn", "--chdir", "/app", "--bind", "0.0.0.0:3000", "wsgi"]
