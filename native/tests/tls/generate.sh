#!/bin/sh
# Generates the stores that native/tests/suite/tls.rs reads, as keytool and OpenSSL write them. They protect nothing.
set -eu
cd "$(dirname "$0")"
rm -f ./*.jks ./*.p12 ./*.pem

keytool -genkeypair -alias ec -keyalg EC -validity 36500 -keystore ec.jks -storetype JKS -storepass store-secret \
  -keypass key-secret -dname 'CN=localhost, OU=Ops + UID=7, O="Shop, Inc.", EMAILADDRESS=a@b.c, C=DE'
keytool -genkeypair -alias rsa -keyalg RSA -keysize 2048 -validity 36500 -keystore rsa.p12 -storepass store-secret \
  -dname CN=rsa -ext san=dns:localhost
keytool -exportcert -rfc -alias ec -keystore ec.jks -storepass store-secret -file ec.pem
keytool -exportcert -rfc -alias rsa -keystore rsa.p12 -storepass store-secret -file rsa.pem

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 36500 -subj /CN=openssl \
  -addext subjectAltName=DNS:localhost -keyout key.pem -out openssl.pem
encrypt() { openssl pkcs8 -topk8 -in key.pem -passout pass:key-secret "$@" | cat - openssl.pem; }
encrypt -v2 aes256 >aes.pem
encrypt -v2 des3 >des3.pem
encrypt -v1 PBE-SHA1-3DES >pbe.pem
openssl pkcs12 -export -legacy -inkey key.pem -in openssl.pem -passout pass:store-secret -out legacy.p12

for name in ec rsa openssl; do
  keytool -importcert -noprompt -alias $name -file $name.pem -keystore trust.jks -storetype JKS -storepass trust-secret
done
keytool -importkeystore -srckeystore trust.jks -srcstorepass trust-secret -destkeystore trust.p12 \
  -deststorepass trust-secret
rm ec.pem rsa.pem openssl.pem key.pem

# Certificates as tutorials make them. Without extensions, OpenSSL before 3.2 writes X.509 version 1.
new='openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'
issue() {
  name=$1 issuer=$2 days=$3
  shift 3
  $new -keyout "$name.pem" -subj /CN=localhost/O="$name" |
    openssl x509 -req -CA "$issuer.pem" -CAkey "$issuer.pem" -set_serial 1 -days "$days" "$@" >cert
  cat cert >>"$name.pem"
}
$new -x509 -days 36500 -subj /CN=root -keyout root.pem -out cert && cat cert >>root.pem
$new -subj /CN=v1-root -keyout v1-root.pem -out request
openssl x509 -req -in request -signkey v1-root.pem -days 36500 -out cert && cat cert >>v1-root.pem
issue v1 root 36500
issue v1-expired root 0
issue by-v1-root v1-root 36500
issue by-v1 v1 36500
openssl x509 -in v1.pem >>by-v1.pem
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-521 -nodes -subj /CN=p521 -keyout p521.pem -out cert
cat cert >>p521.pem
rm cert request
