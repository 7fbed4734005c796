name: Toolchains
description: Installs the versions of Python, Node, Java and Maven that the packages need.

runs:
  using: composite
  steps:
    - uses: actions/setup-python@v6
      with:
        python-version-file: .python-version
    - uses: actions/setup-node@v6
      with:
        node-version: 26
        package-manager-cache: false
    - uses: actions/setup-java@v5
      with:
        distribution: temurin
        java-version: 25
    # The runner's own Maven fetches the newer one.
    - shell: bash
      env:
        VERSION: 3.10.3
      run: |
        cd "$RUNNER_TEMP"
        mvn --batch-mode --quiet org.apache.maven.plugins:maven-dependency-plugin:3.11.0:unpack \
          "-Dartifact=org.apache.maven:apache-maven:$VERSION:zip:bin" -DoutputDirectory=. -Dmdep.overWriteReleases
        echo "$RUNNER_TEMP/apache-maven-$VERSION/bin" >>"$GITHUB_PATH"
