# anchors marks each certificate of its input as trusted for servers, as `openssl x509 -addtrust serverAuth` does. Without that
# mark, nginx accepts only a root, and cert-manager writes an intermediate CA if its issuer does not know the root.
anchors() {
  tr -d '\r' | while read -r line; do
    case $line in
      *BEGIN\ CERTIFICATE*) body= ;;
      *END\ CERTIFICATE*)
        echo '-----BEGIN TRUSTED CERTIFICATE-----'
        { echo "$body" | base64 -d; printf '\060\014\060\012\006\010\053\006\001\005\005\007\003\001'; } | base64 -w 64
        echo '-----END TRUSTED CERTIFICATE-----'
        ;;
      *) body=$body$line ;;
    esac
  done
}
trust() { echo "$1" | anchors >/servers/ca.crt.new && mv /servers/ca.crt.new /servers/ca.crt; }
