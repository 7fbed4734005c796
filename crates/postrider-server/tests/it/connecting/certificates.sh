#!/bin/sh
# Makes the tests' certificates in the current directory, in the ways that PostgreSQL's manual
# shows. NAME.crt holds the certificate followed by its issuers.
set -eu
umask 077
authority=basicConstraints=critical,CA:TRUE

# certificate NAME ISSUER COMMON_NAME [EXTENSION...]. Without extensions, OpenSSL before 3.2
# writes version 1.
certificate() {
    name=$1 issuer=$2
    openssl req -new -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 \
        -keyout "$name.key" -out request -subj "/CN=$3"
    shift 3
    if [ $# -gt 0 ]; then
        printf '%s\n' "$@" >extensions
        set -- -extfile extensions
    fi
    set -- x509 -req -text -in request -days 2 -out "$name.crt" "$@"
    if [ "$issuer" = "$name" ]; then
        openssl "$@" -signkey "$name.key"
    else
        ${clock:-} openssl "$@" -CA "$issuer.crt" -CAkey "$issuer.key" -CAcreateserial
        cat "$issuer.crt" >>"$name.crt"
    fi
}

# revocations ISSUER [REVOKED] prints a revocation list.
revocations() {
    : >index
    printf '[ca]\ndefault_ca=ca\ndatabase=index\ndefault_md=sha256\n' >ca.conf
    [ ! -e number ] || echo crlnumber=number >>ca.conf
    [ $# = 1 ] || openssl ca -config ca.conf -cert "$1.crt" -keyfile "$1.key" -revoke "$2.crt" >&2
    ${clock:-} openssl ca -config ca.conf -cert "$1.crt" -keyfile "$1.key" -gencrl -crldays 2
}

openssl req -new -x509 -days 2 -nodes -text -out self.crt -keyout self.key -subj /CN=localhost
certificate other-self other-self localhost $authority
certificate root root root $authority
certificate other-root other-root root $authority
certificate middle root middle $authority,pathlen:0
certificate v1 root localhost
certificate chained middle localhost
certificate san root localhost subjectAltName=DNS:db.test,IP:127.0.0.1
certificate common-name root localhost basicConstraints=CA:FALSE
certificate client root by_certificate
certificate by-client client localhost
certificate too-deep middle too-deep $authority
certificate by-too-deep too-deep localhost
certificate limited root limited $authority 'nameConstraints=critical,permitted;DNS:shop.test'
certificate by-limited limited db.test basicConstraints=CA:FALSE
certificate for-clients root localhost $authority extendedKeyUsage=clientAuth
certificate no-signing root no-signing $authority keyUsage=digitalSignature
certificate by-no-signing no-signing localhost subjectAltName=DNS:localhost
certificate client-root client-root client-root $authority extendedKeyUsage=clientAuth
certificate by-client-root client-root localhost subjectAltName=DNS:localhost
certificate by-other-root other-root app
(clock='faketime -f -9d' && certificate expired root localhost && revocations root >expired.crl)

revocations root >empty.crl
revocations root v1 >v1.crl
revocations other-root >other.crl
# With a number, a list is of version 2.
echo 01 >number
revocations root san >san.crl
(revocations root && revocations middle) >both.crl
(revocations root middle && revocations middle) >middle.crl
mkdir lists
cp san.crl "lists/$(openssl crl -hash -noout -in san.crl).r0"

cp client.key open.key
chmod 644 open.key
openssl pkey -in client.key -aes256 -passout pass:secret -out encrypted.key
openssl pkcs8 -topk8 -nocrypt -in client.key -outform DER -out client.der
