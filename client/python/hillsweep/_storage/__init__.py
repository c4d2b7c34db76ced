"""Charts in files and tables.

| module | purpose |
| --- | --- |
| charts | saves and loads folders of .npy files, and NetCDF files |
| folder, manifest | replace a chart's files, and spare those of the user |
| inputs | the record of the files that a job has read |
| long_table, frame | a chart as a CSV file or a data frame |
| destination | where ``python -m hillsweep run`` writes its results |
"""
