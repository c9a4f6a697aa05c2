/** The parts of the client's connections that the server and its command line use too. */
export { certificatesIn, pemText } from "./Certificates.ts"
export { type Endpoint, endpointsOf, requestTo } from "./Endpoint.ts"
